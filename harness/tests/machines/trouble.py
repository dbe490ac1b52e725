"""What a test lets go wrong in AWS."""

from dataclasses import dataclass


@dataclass(slots=True)
class Trouble:
    # Systems Manager holds back the commands that contain this text, until the test has them delivered.
    held_commands: str | None = None
    expired_keys: bool = False
    # EC2 accepts a start, and the machine falls back to `stopped`.
    unusable_disk_key: bool = False


trouble = Trouble()
