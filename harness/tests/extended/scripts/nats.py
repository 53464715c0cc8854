"""Replaces the NATS client library in the tests of the analysis scripts. It opens no connection, and makes sleeps return at once."""

import asyncio
import time
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

errors = SimpleNamespace(Error=ConnectionError)
time.sleep = Mock()
asyncio.sleep = AsyncMock()


async def connect(_address: str) -> AsyncMock:
    consumer = AsyncMock(fetch=AsyncMock(return_value=[AsyncMock()]))
    streams = AsyncMock(pull_subscribe=AsyncMock(return_value=consumer))
    return AsyncMock(jetstream=Mock(return_value=streams))
