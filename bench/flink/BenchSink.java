import java.io.IOException;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.connector.sink.SinkV2Provider;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.DynamicTableSinkFactory;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.types.RowKind;

/**
 * The connector "bench", a two-phase commit sink that counts changes and hashes every column.
 *
 * <p>With the option "directory", it also writes the full changelog there, as tab-separated text.
 * With "report", it publishes its progress for latency measurements. The progress is the number of
 * rows, or the maximum of the timestamp column that the option "progress-column" names.
 */
public final class BenchSink implements DynamicTableSinkFactory {
    static final String IDENTIFIER = "bench";

    /** The totals of the current job. The tasks can share them because they run in the driver's JVM. */
    static final class Totals {
        /** Completes when the first sink task starts, which is after planning and cluster startup. */
        final CompletableFuture<Long> startNanos = new CompletableFuture<>();
        final AtomicLong rows = new AtomicLong();
        final AtomicLong changes = new AtomicLong();
        final AtomicLong checksum = new AtomicLong();
        final AtomicLong written = new AtomicLong();
        final AtomicLong committed = new AtomicLong();
    }

    private static volatile Totals totals;

    static Totals resetTotals() {
        totals = new Totals();
        return totals;
    }

    @Override
    public String factoryIdentifier() {
        return IDENTIFIER;
    }

    @Override
    public Set<ConfigOption<?>> requiredOptions() {
        return Set.of();
    }

    @Override
    public Set<ConfigOption<?>> optionalOptions() {
        return Set.of();
    }

    @Override
    public DynamicTableSink createDynamicTableSink(Context context) {
        var options = context.getCatalogTable().getOptions();
        var type = (RowType) context.getPhysicalRowDataType().getLogicalType();
        return new TableSink(type, options.get("directory"), options.containsKey("report"),
                type.getFieldIndex(options.getOrDefault("progress-column", "")));
    }

    private record TableSink(RowType type, String directory, boolean report, int progressColumn)
            implements DynamicTableSink, Sink<RowData>, SupportsCommitter<Long> {
        @Override
        public ChangelogMode getChangelogMode(ChangelogMode requested) {
            if (directory != null) {
                return requested;
            }
            // Like Flink's blackhole and upsert sinks, do not ask for the old row of an update.
            var mode = ChangelogMode.newBuilder();
            requested.getContainedKinds().stream()
                    .filter(kind -> kind != RowKind.UPDATE_BEFORE)
                    .forEach(mode::addContainedKind);
            return mode.build();
        }

        @Override
        public SinkRuntimeProvider getSinkRuntimeProvider(DynamicTableSink.Context context) {
            return SinkV2Provider.of(this);
        }

        @Override
        public DynamicTableSink copy() {
            return this;
        }

        @Override
        public String asSummaryString() {
            return IDENTIFIER;
        }

        @Override
        public SinkWriter<RowData> createWriter(WriterInitContext context) throws IOException {
            totals.startNanos.complete(System.nanoTime());
            return new RowWriter(this, context.getTaskInfo().getIndexOfThisSubtask());
        }

        @Override
        public Committer<Long> createCommitter(CommitterInitContext context) {
            return new Committer<>() {
                @Override
                public void commit(Collection<CommitRequest<Long>> requests) {
                    requests.forEach(r -> totals.committed.accumulateAndGet(r.getCommittable(), TableSink.this::merge));
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public SimpleVersionedSerializer<Long> getCommittableSerializer() {
            return new LongSerializer();
        }

        long merge(long progress, long step) {
            return progressColumn < 0 ? progress + step : Math.max(progress, step);
        }
    }

    private static final class RowWriter implements CommittingSinkWriter<RowData, Long> {
        private final TableSink sink;
        private final RowData.FieldGetter[] getters;
        private final Writer changelog;
        private long rows;
        private long changes;
        private long checksum;
        private long uncommitted;

        RowWriter(TableSink sink, int subtask) throws IOException {
            this.sink = sink;
            getters = new RowData.FieldGetter[sink.type.getFieldCount()];
            for (int i = 0; i < getters.length; i++) {
                getters[i] = RowData.createFieldGetter(sink.type.getTypeAt(i), i);
            }
            changelog = sink.directory == null ? null : Files.newBufferedWriter(Path.of(sink.directory, subtask + ".tsv"));
        }

        @Override
        public void write(RowData row, SinkWriter.Context context) throws IOException {
            changes++;
            rows += row.getRowKind() == RowKind.INSERT ? 1 : row.getRowKind() == RowKind.DELETE ? -1 : 0;
            long hash = 0;
            for (var getter : getters) {
                hash = 31 * hash + Objects.hashCode(getter.getFieldOrNull(row));
            }
            checksum += hash;
            if (sink.report) {
                long step = sink.progressColumn < 0 ? 1 : row.getTimestamp(sink.progressColumn, 3).getMillisecond();
                uncommitted = sink.merge(uncommitted, step);
                totals.written.accumulateAndGet(step, sink::merge);
            }
            if (changelog != null) {
                changelog.write(row.getRowKind().shortString());
                for (var getter : getters) {
                    changelog.write("\t" + Objects.toString(getter.getFieldOrNull(row), "\\N"));
                }
                changelog.write('\n');
            }
        }

        @Override
        public Collection<Long> prepareCommit() {
            var committables = List.of(uncommitted);
            uncommitted = 0;
            return committables;
        }

        @Override
        public void flush(boolean endOfInput) {}

        @Override
        public void close() throws IOException {
            totals.rows.addAndGet(rows);
            totals.changes.addAndGet(changes);
            totals.checksum.addAndGet(checksum);
            if (changelog != null) {
                changelog.close();
            }
        }
    }

    private static final class LongSerializer implements SimpleVersionedSerializer<Long> {
        @Override
        public int getVersion() {
            return 1;
        }

        @Override
        public byte[] serialize(Long value) {
            return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
        }

        @Override
        public Long deserialize(int version, byte[] bytes) {
            return ByteBuffer.wrap(bytes).getLong();
        }
    }
}
