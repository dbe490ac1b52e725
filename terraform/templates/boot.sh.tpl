#!/bin/bash
# Installs Nomad and starts it as a ${role}. Terraform writes this script, and cloud-init runs it as root at the first
# boot. It can run again at any time: it changes only what is different, and restarts the agent only if something has
# changed. It contains no secrets. It reads them from Parameter Store, with the role of this machine.
set -Eeuo pipefail
umask 077

export AWS_DEFAULT_REGION="${aws_region}" AWS_PAGER=""
readonly RELEASE="${release}" ARCH="${architecture}" SHA256="${sha256}"
readonly RELEASES_URL="${releases_url}" SECRETS_PATH="${secrets_path}"

CHANGED=no
WORK="$(mktemp -d)"
trap 'rm -rf "$WORK"' EXIT
trap 'echo "nomad boot: failed in line $LINENO: $BASH_COMMAND" >&2' ERR

# Runs a command until it succeeds, because the role, the route or the mirror may be available some seconds later.
persist() {
  local attempt
  for attempt in 1 2 3 4 5 6 7 8 9 10; do
    "$@" && return 0
    echo "nomad boot: attempt $attempt failed: $1" >&2
    sleep "$attempt"
  done
  return 1
}

# place FILE MODE OWNER: writes standard input to the file, unless it has this content already.
place() {
  local file="$1" mode="$2" owner="$3"
  cat > "$WORK/content"
  if ! cmp -s "$WORK/content" "$file"; then
    install -m "$mode" -o "$owner" -g "$owner" "$WORK/content" "$file"
    CHANGED=yes
  fi
  chmod "$mode" "$file"
  chown "$owner:$owner" "$file"
}

# secret NAME: prints the value of a parameter.
secret() {
  persist aws ssm get-parameter --with-decryption --name "$SECRETS_PATH/$1" \
    --query Parameter.Value --output text
}

# download URL FILE
download() {
  persist curl --fail --silent --show-error --location --output "$2" "$1"
}

# check_signature SIGNATURE FILE: accepts only HashiCorp's key, C874 011F 0AB4 0511 0D02 1055 3436 5D94 72D7 468F.
# Amazon Linux has no gpg-agent, so the key is not imported.
check_signature() {
  gpg --homedir "$WORK" --batch --dearmor > "$WORK/hashicorp.gpg" << 'PUBLIC_KEY'
${release_key}PUBLIC_KEY
  gpg --homedir "$WORK" --batch --no-autostart --no-default-keyring --keyring "$WORK/hashicorp.gpg" --verify "$1" "$2"
}

install_nomad() {
  if [ "$(nomad version 2> /dev/null | head -n 1)" = "Nomad v$RELEASE" ]; then
    return 0
  fi
  local zip="nomad_$${RELEASE}_linux_$ARCH.zip" sum="$SHA256"
  download "$RELEASES_URL/nomad/$RELEASE/$zip" "$WORK/$zip"
  if [ -z "$sum" ]; then
    download "$RELEASES_URL/nomad/$RELEASE/nomad_$${RELEASE}_SHA256SUMS" "$WORK/sums"
    download "$RELEASES_URL/nomad/$RELEASE/nomad_$${RELEASE}_SHA256SUMS.sig" "$WORK/sums.sig"
    check_signature "$WORK/sums.sig" "$WORK/sums"
    sum="$(awk -v zip="$zip" '$2 == zip { print $1 }' "$WORK/sums")"
  fi
  echo "$sum  $WORK/$zip" | sha256sum --check --status
  python3 -m zipfile -e "$WORK/$zip" "$WORK/unpacked"
  install -m 0755 "$WORK/unpacked/nomad" /usr/local/bin/nomad
  CHANGED=yes
}

export PATH="/usr/local/bin:$PATH"
%{ if role == "server" ~}
readonly OWNER=nomad
id nomad > /dev/null 2>&1 || useradd --system --home-dir /opt/nomad --shell /sbin/nologin nomad
%{ else ~}
# Clients run as root, because task drivers create namespaces and control groups.
readonly OWNER=root
%{ endif ~}

install -d -m 0755 -o root -g root /opt/nomad
install -d -m 0700 -o "$OWNER" -g "$OWNER" /opt/nomad/data
install -d -m 0750 -o root -g "$OWNER" /etc/nomad.d
install -d -m 0750 -o root -g "$OWNER" /etc/nomad.d/tls

install_nomad

%{ if role == "client" && architecture == "arm64" ~}
# On arm64, Nomad needs dmidecode to learn the speed of the processors. Without it, the client offers 0 MHz.
(umask 022 && persist dnf install -y -q dmidecode)

%{ endif ~}
%{ if role == "client" ~}
# The metadata service gives out the machine's role, which can read the key that all clients share. Only root of the
# machine itself may reach it. Nomad does not start without these rules.
(umask 022 && persist dnf install -y -q nftables)
place /etc/protect-metadata.nft 0644 root << 'RULES'
table ip protect_metadata
flush table ip protect_metadata
table ip protect_metadata {
  chain output {
    type filter hook output priority filter
    ip daddr 169.254.169.254 meta skuid != 0 reject
  }
  chain forward {
    type filter hook forward priority filter
    ip daddr 169.254.169.254 reject
  }
}
RULES
place /etc/systemd/system/protect-metadata.service 0644 root << 'UNIT'
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/nft -f /etc/protect-metadata.nft
UNIT

%{ endif ~}
%{ if role == "client" && docker ~}
%{ if !anytrue(settings[*].host_network_uses_role) ~}
# To those rules, root of a container in the host's network looks like root of the machine. Each container is a scope.
install -d -m 0755 /etc/systemd/system/docker-.scope.d
place /etc/systemd/system/docker-.scope.d/protect-metadata.conf 0644 root << 'UNIT'
[Scope]
IPAddressDeny=169.254.169.254
UNIT

%{ endif ~}
(umask 022 && persist dnf install -y -q docker)
systemctl enable --now docker.service

readonly CNI="${cni_version}"
if [ ! -e "/opt/cni/$CNI" ]; then
  download "https://github.com/containernetworking/plugins/releases/download/$CNI/cni-plugins-linux-$ARCH-$CNI.tgz" "$WORK/cni.tgz"
  echo "${cni_sha256}  $WORK/cni.tgz" | sha256sum --check --status
  install -d -m 0755 /opt/cni /opt/cni/bin
  tar -xzf "$WORK/cni.tgz" --no-same-owner -C /opt/cni/bin
  touch "/opt/cni/$CNI"
  CHANGED=yes
fi
# With this module, iptables also applies to the traffic on Nomad's bridge.
install -d -m 0755 /etc/modules-load.d
place /etc/modules-load.d/nomad.conf 0644 root <<< br_netfilter
modprobe br_netfilter

%{ endif ~}
%{ for name, file in secrets ~}
secret ${name} > "$WORK/secret"
place ${file} 0600 "$OWNER" < "$WORK/secret"
%{ endfor ~}

place /etc/nomad.d/nomad.hcl 0640 "$OWNER" << 'NOMAD_HCL'
${agent_config}NOMAD_HCL

%{ for number, added in settings ~}
%{ if added.setup != "" ~}
(
umask 022
${added.setup}
)
%{ endif ~}
%{ if added.config != "" ~}
place /etc/nomad.d/settings-${number + 1}.hcl 0640 "$OWNER" << 'NOMAD_HCL'
${added.config}
NOMAD_HCL
%{ endif ~}

%{ endfor ~}
%{ if role == "server" ~}
GOSSIP="$(secret server/gossip)"
place /etc/nomad.d/gossip.hcl 0600 "$OWNER" << GOSSIP_HCL
server {
  encrypt = "$GOSSIP"
}
GOSSIP_HCL

%{ endif ~}
place /etc/systemd/system/nomad.service 0644 root << UNIT
[Unit]
Description=Nomad ${role}
Documentation=https://developer.hashicorp.com/nomad/docs
Wants=network-online.target
After=network-online.target
%{ if role == "client" ~}
Requires=protect-metadata.service
After=protect-metadata.service
%{ endif ~}
%{ if role == "client" && docker ~}
After=docker.service
%{ endif ~}
StartLimitIntervalSec=0

[Service]
User=$OWNER
Group=$OWNER
ExecStart=/usr/local/bin/nomad agent -config /etc/nomad.d
ExecReload=/bin/kill -HUP \$MAINPID
KillMode=process
KillSignal=SIGINT
Restart=on-failure
RestartSec=2
LimitNOFILE=65536
LimitNPROC=infinity
TasksMax=infinity
OOMScoreAdjust=-1000

[Install]
WantedBy=multi-user.target
UNIT

systemctl daemon-reload
systemctl enable nomad.service
if [ "$CHANGED" = yes ]; then
  systemctl restart nomad.service
else
  systemctl start nomad.service
fi
%{ if role == "server" && snapshots != null ~}

place /usr/local/bin/save-snapshot 0700 root << 'SNAPSHOT'
#!/bin/bash
set -euo pipefail
umask 077
export AWS_DEFAULT_REGION="${aws_region}" NOMAD_ADDR=https://127.0.0.1:4646 NOMAD_TLS_SERVER_NAME=server.${nomad_region}.nomad
export NOMAD_CACERT=/etc/nomad.d/tls/ca.pem NOMAD_CLIENT_CERT=/etc/nomad.d/tls/agent.pem NOMAD_CLIENT_KEY=/etc/nomad.d/tls/agent-key.pem
NOMAD_TOKEN="$(aws ssm get-parameter --with-decryption --name ${secrets_path}/server/snapshot-token --query Parameter.Value --output text)"
export NOMAD_TOKEN
SELF="$(nomad operator api /v1/agent/self < /dev/null)"
[[ "$SELF" != *'"leader":"false"'* ]] || exit 0
nomad operator snapshot save /var/tmp/nomad.snap
aws s3 cp --only-show-errors /var/tmp/nomad.snap "s3://${snapshots.bucket}/${cluster}/$(date -u +%Y%m%dT%H%M%SZ).snap"
SNAPSHOT
place /etc/systemd/system/save-snapshot.service 0644 root << 'UNIT'
[Service]
Type=oneshot
PrivateTmp=yes
TimeoutStartSec=30min
ExecStart=/usr/local/bin/save-snapshot
UNIT
place /etc/systemd/system/save-snapshot.timer 0644 root << 'UNIT'
[Timer]
OnCalendar=${snapshots.schedule}

[Install]
WantedBy=timers.target
UNIT
systemctl daemon-reload
systemctl enable --now save-snapshot.timer
%{ endif ~}
echo "nomad boot: done"
