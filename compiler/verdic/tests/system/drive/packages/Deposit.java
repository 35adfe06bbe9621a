import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/** Pays 10 into a wallet through JDBC, which sends BEGIN and the first statement in one batch. */
public class Deposit {
  static final String INSERT = "INSERT INTO wallets (name, balance) VALUES (?, ?) ON CONFLICT (name) DO ";
  static final String READ = "SELECT balance FROM wallets WHERE name = ? FOR UPDATE";

  static PreparedStatement prepare(Connection db, String sql, Object... values) throws SQLException {
    var statement = db.prepareStatement(sql);
    for (int i = 0; i < values.length; i++) {
      statement.setObject(i + 1, values[i]);
    }
    return statement;
  }

  static void deposit(Connection db) throws SQLException {
    prepare(db, INSERT + "NOTHING", "wallet", 0).execute();
    var row = prepare(db, READ, "wallet").executeQuery();
    row.next();
    prepare(db, INSERT + "UPDATE SET balance = excluded.balance", "wallet", row.getInt(1) + 10).execute();
    db.commit();
  }

  public static void main(String[] args) throws IOException, SQLException {
    var url = "jdbc:" + System.getenv("DATABASE_URL").replace("app@", "");
    var db = DriverManager.getConnection(url, "app", "");
    db.setAutoCommit(false);
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[0])), 0);
    server.createContext("/pay", exchange -> {
      try {
        deposit(db);
      } catch (SQLException error) {
        throw new IOException(error);
      }
      exchange.sendResponseHeaders(200, -1);
    });
    server.start();
  }
}
