package pipelines

import (
	"crypto/tls"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/rainsql/rainsql/test/clusters/process"
	"github.com/rainsql/rainsql/test/services"
)

const password = "h0rse-b4t"

func (u user) expectMasked(args ...string) {
	u.t.Helper()
	if out := u.output(args...); strings.Contains(out, password) {
		u.t.Errorf("%q shows the password:\n%s", args, out)
	}
}

// expectMaskedURL runs both successful and failing statements with a URL that contains the
// password, and checks that the password is masked.
func (u user) expectMaskedURL(url string) {
	u.t.Helper()
	for _, script := range []string{
		"EXPLAIN FROM 'URL' INTO 'URL2'", "EXPLAIN ANALYZE FROM 'URL'", "DESCRIBE 'URL'", "FROM 'URL' TRANSFORM _file",
		"FROM 'URLmissing'", "FROM 'URL' (formt = 1)", "FROM 'URL' FILTER", "FROM 'URL' FILTER nope",
		"FROM 'URL?bad=1'",
		"FROM 'URL#'", "FROM 'URL' INTO 'URL2' (key = nope)", "CREATE VIEW v AS FROM 'URL'", "FROM 'URL",
		"SELECT * 'URL'",
		"FROM 'URL' FOLLOW LIMIT 1 INTO 'URL2'", "CREATE JOB masked AS FROM 'URL' FOLLOW INTO 'out.csv'",
	} {
		u.expectMasked("-c", strings.ReplaceAll(script, "URL", url))
	}
	u.expectMasked("-c", "FROM '"+strings.Replace(url, password, password+"wrong", 1)+"'")
	expectNoSecret(u.t, filepath.Join(u.home, ".local"), password)
}

// expectMaskedJob checks that the password is masked in everything that a cluster shows and stores
// about the job "copy".
func (u user) expectMaskedJob(c *process.Cluster) {
	u.t.Helper()
	for _, command := range []string{"status", "jobs", "job show copy", "job show copy --stages", "logs"} {
		u.expectMasked(strings.Fields(command)...)
	}
	u.expectMasked("-c", "FROM system.metrics")
	expectNoSecret(u.t, c.Servers[0].Dir, password)
}

func TestKafkaAuthentication(t *testing.T) {
	t.Parallel()
	donor := httptest.NewTLSServer(http.NotFoundHandler()) // started only to borrow its certificate for 127.0.0.1
	donor.Close()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.DefaultNumPartitions(1), kfake.EnableSASL(),
		kfake.Superuser("PLAIN", "app", password), kfake.Superuser("SCRAM-SHA-512", "app", password),
		kfake.TLS(&tls.Config{Certificates: donor.TLS.Certificates, MinVersion: tls.VersionTLS12}))
	check(t, err)
	t.Cleanup(broker.Close)
	address, u := broker.ListenAddrs()[0], newUser(t)
	topic := "kafka://" + address + "/topic"
	trust := "ssl.ca.location=" + u.write("ca.pem",
		string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: donor.Certificate().Raw})))
	configure := func(properties ...string) string {
		return "RAINSQL_KAFKA_CONFIG=" + u.write("client.properties", lines(properties...))
	}
	u.env = append(u.env, configure())

	u.expectError("FROM '"+topic+"'", "security.protocol")
	configure("security.protocol=SASL_SSL", "sasl.username=app", "sasl.password="+password)
	u.expectError("FROM '"+topic+"'", "certificate")
	configure("security.protocol=SASL_SSL", "sasl.username=app", "sasl.password=wrong", trust)
	u.expectError("FROM '"+topic+"'", "RAINSQL_KAFKA_CONFIG")
	configure("security.protocol=sasl_ssl", "sasl.username=app", "sasl.password="+password, trust)
	u.run("TRANSFORM 1 AS n INTO '" + topic + "'")
	configure(trust)
	u.expect("FROM 'kafka://app:"+password+"@"+address+"/topic'", "1")
	u.expectMaskedURL("kafka://app:" + password + "@" + address + "/topic")

	java := configure("bootstrap.servers = "+address, "security.protocol=SASL_SSL",
		"sasl.mechanism=SCRAM-SHA-512", trust,
		`sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \`,
		`    username="app" password="`+password+`";`)
	admin, c := newCluster(t, 1, []string{"kafka://" + address}, java)
	admin.env = append(admin.env, java)
	admin.run("CREATE JOB copy AS FROM '" + topic + "' FOLLOW INTO 'kafka://" + address + "/copy'")
	admin.awaitRows("FROM 'kafka://"+address+"/copy'", "1")
	admin.expectMaskedURL("kafka://app:" + password + "@" + address + "/topic")
	admin.expectMaskedJob(c)
}

func TestPostgresAuthentication(t *testing.T) {
	t.Parallel()
	db, u := services.StartPostgres(t), newUser(t)
	db.Run(t, "CREATE ROLE app LOGIN PASSWORD '"+password+"'; GRANT ALL ON SCHEMA public TO app; "+
		"CREATE TABLE t AS SELECT 1 AS n; ALTER TABLE t REPLICA IDENTITY FULL; GRANT SELECT ON t TO app")
	url := "postgres://app@" + db.Addr + "/postgres"
	u.expectError("FROM '"+url+"/t'", ".pgpass")
	passfile := "PGPASSFILE=" + u.write(".pgpass", db.Addr+":*:app:"+password)
	u.expect("FROM '"+url+"/t'", "1")

	u.expectError("FROM '"+url+"/t' FOLLOW", "ask the table's owner to run CREATE PUBLICATION")
	db.Run(t, "GRANT CREATE ON DATABASE postgres TO app; ALTER TABLE t OWNER TO app")
	u.expectError("FROM '"+url+"/t' FOLLOW", `ALTER ROLE "app" REPLICATION`)
	db.Run(t, "ALTER ROLE app REPLICATION")
	u.expectMaskedURL("postgres://app:" + password + "@" + db.Addr + "/postgres/t")
	u.expectMasked("-c", "EXPLAIN FROM '"+url+"/t?password="+password+"'")

	admin, c := newCluster(t, 1, []string{"postgres://" + db.Addr}, passfile)
	admin.env = append(admin.env, passfile)
	admin.run("CREATE JOB copy AS FROM '" + url + "/t' FOLLOW INTO '" + url + "/copy' (key = n)")
	admin.awaitRows("FROM '"+url+"/copy'", "1")
	admin.expectMaskedURL("postgres://app:" + password + "@" + db.Addr + "/postgres/t")
	admin.expectMaskedJob(c)
}
