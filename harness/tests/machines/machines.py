"""Applies a Terraform configuration to moto, and runs its instances until standard input closes."""

import argparse
import os
import sys
from pathlib import Path


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("configuration", type=Path, help="the folder of the configuration")
    parser.add_argument("work", type=Path, help="a new or empty folder for the state and the other results")
    parser.add_argument("-var", action="append", default=[], metavar="NAME=VALUE", help="as for Terraform")
    parser.add_argument("--rehearse", type=os.path.abspath, help="the command, if it must create certificates")
    parser.add_argument("--new-addresses", action="store_true", help="change a public address at each start")
    return parser.parse_args()


def main() -> None:
    sys.dont_write_bytecode = True
    import isolation
    from programs import Failure

    arguments = parse_arguments()
    os.umask(0o077)
    try:
        group = isolation.enter()
        from staging import Staging  # moto takes seconds to load, and only the inner process needs it.

        staging = Staging(arguments, group)
    except (Failure, OSError) as error:
        sys.exit(f"error: {error}")
    print("ready", flush=True)
    for line in sys.stdin:
        print(staging.answer(line), flush=True)
    os._exit(0)  # The kernel ends everything else in the namespaces.


if __name__ == "__main__":
    main()
