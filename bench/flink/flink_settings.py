"""Flink's configuration, with the reason for each setting that differs from the default."""

from pathlib import Path

from measurement import CORES

STATELESS = {"q00", "q01", "q02", "q10", "q13", "q14", "q21", "q22"}
# These queries keep a large part of all bids in their state.
LARGE_STATE = {"q18", "q19", "q20"}
# The tuning guide advises mini-batches for group aggregation and top-n. Elsewhere, they would only
# delay watermarks. Window aggregates are buffered and run in two phases without them.
MINI_BATCHED = {"q04", "q06", "q09", "q15", "q16", "q17", "q18", "q19"}


def heap_mb(name: str, events: int) -> int:
    """Returns 1 GB plus room for the state: at 10 million events, 1, 3 or 8 GB in total."""
    bytes_per_event = 0 if name in STATELESS else 750 if name in LARGE_STATE else 215
    return 1024 + events * bytes_per_event // 2**20


def common(scratch: Path, state_backend: str) -> dict[str, str]:
    return {
        "parallelism.default": str(CORES),
        "pipeline.object-reuse": "true",  # avoids copying rows between chained operators
        "state.backend.type": state_backend,
        "execution.checkpointing.mode": "EXACTLY_ONCE",
        "execution.checkpointing.dir": (scratch / "checkpoints").as_uri(),
        "execution.checkpointing.incremental": str(state_backend == "rocksdb").lower(),
        # RocksDB and the buffers of window aggregates use this memory. An embedded cluster has 128 MB.
        "taskmanager.memory.managed.size": "1gb" if state_backend == "rocksdb" else "512mb",
        "restart-strategy.type": "none",  # report a failure instead of retrying
        "table.local-time-zone": "UTC",
        "io.tmp.dirs": str(scratch),
        "rest.address": "127.0.0.1",
        "rest.bind-address": "127.0.0.1",
        "rest.bind-port": "0",
        "jobmanager.rpc.address": "127.0.0.1",
        "jobmanager.bind-host": "127.0.0.1",
        "taskmanager.host": "127.0.0.1",
        "taskmanager.bind-host": "127.0.0.1",
        "blob.server.port": "0",
    }


def for_throughput(name: str) -> dict[str, str]:
    # The heap backend writes its whole state in each checkpoint, so a short interval would be costly.
    settings = {"execution.checkpointing.interval": "30s", "execution.checkpointing.min-pause": "30s"}
    if name in MINI_BATCHED:
        settings |= {
            "table.exec.mini-batch.enabled": "true",
            "table.exec.mini-batch.allow-latency": "2s",
            "table.exec.mini-batch.size": "50000",
            "table.optimizer.agg-phase-strategy": "TWO_PHASE",
        }
    return settings


FOR_LATENCY = {
    "execution.checkpointing.interval": "250ms",  # an exactly-once sink commits only at checkpoints
    "execution.buffer-timeout.interval": "5ms",  # the default of 100 ms applies to each shuffle
    "pipeline.auto-watermark-interval": "10ms",  # the default of 200 ms would delay each window
}
FILE_DISCOVERY_INTERVAL = "20ms"
