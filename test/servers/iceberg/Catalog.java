import org.apache.iceberg.TestTables;
import org.apache.iceberg.inmemory.InMemoryCatalog;
import org.apache.iceberg.rest.RESTCatalogAdapter;
import org.apache.iceberg.rest.RESTCatalogServlet;
import org.eclipse.jetty.ee10.servlet.ServletContextHandler;
import org.eclipse.jetty.ee10.servlet.ServletHolder;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;

/** Serves Apache Iceberg's own REST catalog. Arguments: host, port, the location of new tables. */
void main(String[] args) throws Exception {
  var tables = new InMemoryCatalog();
  tables.initialize("tests", Map.of("warehouse", args[2]));
  if (args[2].startsWith("/")) { // Spark's maintenance reads the metadata files, and no setting moves them out of memory
    var io = InMemoryCatalog.class.getDeclaredField("io");
    io.setAccessible(true);
    io.set(tables, new TestTables.LocalFileIO());
  }
  var routes = new ServletContextHandler();
  routes.addServlet(new ServletHolder(new RESTCatalogServlet(new RESTCatalogAdapter(tables))), "/*");
  var server = new Server(new InetSocketAddress(args[0], Integer.parseInt(args[1])));
  // By default, Jetty refuses %1F, which separates the levels of a namespace.
  server.getConnectors()[0].getConnectionFactory(HttpConnectionFactory.class).getHttpConfiguration()
      .setUriCompliance(UriCompliance.DEFAULT.with("Iceberg", UriCompliance.Violation.SUSPICIOUS_PATH_CHARACTERS));
  server.setHandler(routes);
  server.start();
  server.join();
}
