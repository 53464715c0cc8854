"""Assertions that say what was expected."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")

# This limit only guards against a hang.
TIMEOUT_SECONDS = 180


def expect_equal(subject: str, actual: object, expected: object) -> None:
    if actual != expected:
        raise AssertionError(f"{subject}: expected {expected!r}, got {actual!r}")


def wait_for(subject: str, poll: Callable[[], T | None], interval_seconds: float = 0.3) -> T:
    """Returns the first true result of `poll`."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        if result := poll():
            return result
        time.sleep(interval_seconds)
    raise AssertionError(f"timed out waiting for {subject}")
