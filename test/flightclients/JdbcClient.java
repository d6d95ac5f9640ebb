import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.Date;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/** Reads tables, sends values and looks at catalogs through the JDBC driver of Arrow Flight SQL. It fails where an answer is wrong. */
public class JdbcClient {
  public static void main(String[] args) throws Exception {
    Properties options = new Properties();
    options.put("useEncryption", "false");
    try (Connection c = DriverManager.getConnection("jdbc:arrow-flight-sql://" + args[0], options)) {
      checkQueries(c);
      checkParameters(c);
      checkCatalogs(c);
    }
  }

  private static void checkQueries(Connection c) throws SQLException {
    try (Statement s = c.createStatement()) {
      try (ResultSet r = s.executeQuery("SELECT count(*) AS n, sum(id) AS total FROM million")) {
        expect("[1000000, 499999500000]", rows(r));
      }
      try (ResultSet r = s.executeQuery("SELECT id, name FROM million")) {
        long found = 0;
        for (; r.next(); found++) {
          expect("name " + r.getLong("id") * 7919 % 1_000_000, r.getString("name"));
        }
        expect(1_000_000, found);
      }
      String kinds = "\"bool\", \"int8\", \"int16\", \"int32\", \"int64\", \"float\", \"double\", \"decimal\", \"text\", \"date\", \"local\", \"list\", \"kind\"";
      try (ResultSet r = s.executeQuery("SELECT " + kinds + " FROM types LIMIT 1")) {
        expect("[true, -128, -32768, -2147483648, -9223372036854775808, 1.5, 0.1, -1.50, , 0001-01-01, 2026-01-02 03:04:05.678901, [1,null], red]", rows(r));
      }
      try (ResultSet r = s.executeQuery("SELECT instant FROM types LIMIT 1")) { // getObject(1) fails in version 18.3 of the driver
        r.next();
        expect("2026-01-02T03:04:05.678901Z", r.getObject(1, java.time.Instant.class));
      }
      expect(1, s.executeUpdate("CREATE OR REPLACE TABLE by_jdbc AS SELECT 1 AS n"));
      try {
        s.executeQuery("SELECT m FROM million").close();
        throw new AssertionError("there is no error");
      } catch (SQLException e) {
        expect(true, e.getMessage().contains("available columns: id, name"));
      }
    }
  }

  private static void checkParameters(Connection c) throws SQLException {
    try (PreparedStatement s = c.prepareStatement("SELECT name FROM million WHERE id = ? AND name <> ?")) {
      for (int id : new int[] {0, 1}) { // the statement is used again
        s.setInt(1, id);
        s.setString(2, "it's");
        expect("[name " + id * 7919 + "]", rows(s.executeQuery()));
      }
    }
    try (PreparedStatement s = c.prepareStatement("SELECT \"int8\" FROM types WHERE \"date\" > ?")) {
      s.setDate(1, Date.valueOf("2026-01-01"));
      expect("[127]", rows(s.executeQuery()));
    }
  }

  private static void checkCatalogs(Connection c) throws Exception {
    DatabaseMetaData m = c.getMetaData();
    expect("rainsql", m.getDatabaseProductName());
    expect("[rainsql]", rows(m.getCatalogs()));
    try (ResultSet r = m.getColumns(null, "public", "million", "%")) {
      r.next();
      expect("id BIGINT", r.getString("COLUMN_NAME") + " " + r.getString("TYPE_NAME"));
    }
    expect("", rows(m.getPrimaryKeys(null, null, "million")));
    for (var method : DatabaseMetaData.class.getMethods()) { // tools ask for all that the server can do
      if (method.getParameterCount() == 0 && method.invoke(m) instanceof ResultSet r) {
        r.close();
      }
    }
  }

  /** Returns the rows of a result, and closes it. */
  private static String rows(ResultSet r) throws SQLException {
    StringBuilder all = new StringBuilder();
    try (r) {
      while (r.next()) {
        List<String> row = new ArrayList<>();
        for (int i = 1; i <= r.getMetaData().getColumnCount(); i++) {
          row.add(String.valueOf(r.getObject(i)));
        }
        all.append(row);
      }
    }
    return all.toString();
  }

  private static void expect(Object want, Object got) {
    if (!want.toString().equals(got.toString())) {
      throw new AssertionError("got " + got + ", want " + want);
    }
  }
}
