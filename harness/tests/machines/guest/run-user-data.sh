#!/bin/bash
# Runs the user data as cloud-init does. The programs of offline.sh exist only during this time.
set -euo pipefail
umask 022

replaced=(/usr/local/sbin/{add-apt-repository,apt,apt-get,aws,curl,dnf,gpg,lsb_release,modprobe,sha256sum,wget})
for path in "${replaced[@]}"; do
  ln -s /machine/guest/offline.sh "$path"
done
install -D -m 700 /machine/instance/user-data /var/lib/cloud/instance/user-data.txt
/var/lib/cloud/instance/user-data.txt 2>&1 | tee /var/log/cloud-init-output.log
rm "${replaced[@]}"
