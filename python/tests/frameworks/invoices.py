"""The work that the applications in this folder protect with a lock: numbering invoices."""

import os
import pathlib
import time

LAST_NUMBER = pathlib.Path(os.environ["TEST_DIR"], "last-invoice")


def next_number():
    """Two concurrent calls would return the same number."""
    number = int(LAST_NUMBER.read_text(encoding="ascii")) + 1
    time.sleep(0.005)
    LAST_NUMBER.write_text(str(number), encoding="ascii")
    return number
