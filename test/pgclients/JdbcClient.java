import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.Date;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.List;

/** JDBC: what DBeaver, Metabase and Tableau do by it. */
public final class JdbcClient {
  public static void main(String[] args) throws SQLException {
    try (Connection connection = DriverManager.getConnection(args[0])) {
      readCatalog(connection);
      readValues(connection);
      readInParts(connection);
      stopQuery(connection);
    }
    System.out.println("ok");
  }

  private static void readCatalog(Connection connection) throws SQLException {
    List<String> names = new ArrayList<>();
    try (ResultSet tables = connection.getMetaData().getTables(null, null, "%", new String[] {"TABLE"})) {
      while (tables.next()) names.add(tables.getString("TABLE_NAME"));
    }
    try (ResultSet columns = connection.getMetaData().getColumns(null, null, "big", "%")) {
      while (columns.next()) names.add(columns.getString("COLUMN_NAME") + " " + columns.getString("TYPE_NAME"));
    }
    check(names, List.of("big", "every", "id int8", "price numeric", "note text", "moment timestamptz"));
  }

  /** From the sixth run on, values come in binary format. */
  private static void readValues(Connection connection) throws SQLException {
    String query = "SELECT * FROM every WHERE i4 = ? AND day <> ? AND moment > ? AND amount = ?";
    try (PreparedStatement statement = connection.prepareStatement(query)) {
      for (int run = 0; run < 8; run++) {
        statement.setInt(1, 2);
        statement.setDate(2, Date.valueOf("2020-01-01"));
        statement.setTimestamp(3, new Timestamp(0));
        statement.setBigDecimal(4, new BigDecimal("1.50"));
        try (ResultSet rows = statement.executeQuery()) {
          check(rows.next(), true);
          check(rows.getLong("i8"), 3L);
          check(rows.getBigDecimal("amount"), new BigDecimal("1.50"));
          check(rows.getTimestamp("moment"), Timestamp.valueOf("2026-01-31 10:00:00.5"));
          check(rows.getDate("day"), Date.valueOf("2026-01-31"));
          check(rows.getBoolean("yes"), true);
          check(rows.getBytes("raw").length, 2);
          check(((Object[]) rows.getArray("words").getArray())[1], "b c");
          check(rows.next(), false);
        }
      }
    }
  }

  private static void readInParts(Connection connection) throws SQLException {
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      statement.setFetchSize(10_000);
      try (ResultSet rows = statement.executeQuery("SELECT * FROM big")) {
        int count = 0;
        while (rows.next()) count++;
        check(count, 1_000_000);
      }
    }
    connection.commit();
  }

  private static void stopQuery(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setQueryTimeout(1);
      statement.executeQuery("SELECT max(value) FROM range(1000000000000)");
      throw new AssertionError("the query was not stopped");
    } catch (SQLException stopped) {
      check(stopped.getSQLState(), "57014");
    }
    connection.rollback();
  }

  private static void check(Object got, Object want) {
    if (!want.equals(got)) throw new AssertionError(got + ", want " + want);
  }
}
