import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableDescriptor;
import org.apache.flink.table.api.TableEnvironment;

/**
 * Runs Flink SQL jobs in this JVM, one at a time, until standard input is closed.
 *
 * <p>Each input line is the path of a script. A script consists of lines of the form
 * "SET key=value" or "SINK key=value", an empty line, and SQL statements that are separated by
 * semicolons. The last statement is the query, and any INSERT statements run in the same job. The
 * driver prints these events:
 *
 * <pre>
 * &#64;running                the job has been deployed
 * &#64;written N              the sink's progress has reached N (only with SINK report=true)
 * &#64;committed N            the same for rows that a completed checkpoint covers
 * &#64;done SECONDS ROWS CHANGES CHECKSUM
 * </pre>
 */
public final class Driver {
    private Driver() {}

    public static void main(String[] args) {
        try (var input = new BufferedReader(new InputStreamReader(System.in))) {
            for (String path = input.readLine(); path != null; path = input.readLine()) {
                runScript(Files.readString(Path.of(path)));
            }
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void runScript(String script) throws Exception {
        String[] sections = script.split("\n\n", 2);
        var config = new Configuration();
        var sink = TableDescriptor.forConnector(BenchSink.IDENTIFIER);
        for (String line : sections[0].split("\n")) {
            String[] words = line.split("[ =]", 3);
            if (words[0].equals("SET")) {
                config.setString(words[1], words[2]);
            } else {
                sink.option(words[1], words[2]);
            }
        }
        var env = TableEnvironment.create(
                EnvironmentSettings.newInstance().inStreamingMode().withConfiguration(config).build());
        String[] statements = sections[1].split(";");
        var insert = env.createStatementSet();
        for (int i = 0; i < statements.length - 1; i++) {
            if (statements[i].strip().startsWith("INSERT")) {
                insert.addInsertSql(statements[i]);
            } else {
                env.executeSql(statements[i]);
            }
        }

        var totals = BenchSink.resetTotals();
        var descriptor = sink.build();
        insert.add(env.sqlQuery(statements[statements.length - 1]).insertInto(descriptor));
        System.out.println(insert.explain());
        var result = insert.execute().getJobClient().orElseThrow().getJobExecutionResult();
        totals.startNanos.thenRun(() -> System.out.println("@running"));
        if (descriptor.getOptions().containsKey("report")) {
            long written = 0;
            long committed = 0;
            while (!result.isDone()) {
                written = reportIfChanged("@written", written, totals.written.get());
                committed = reportIfChanged("@committed", committed, totals.committed.get());
                LockSupport.parkNanos(1_000_000);
            }
        }
        result.get();
        double seconds = (System.nanoTime() - totals.startNanos.get()) / 1e9;
        System.out.println("@done " + seconds + " " + totals.rows + " " + totals.changes + " " + totals.checksum);
    }

    private static long reportIfChanged(String event, long previous, long current) {
        if (current != previous) {
            System.out.println(event + " " + current);
        }
        return current;
    }
}
