import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.HashMap;
import java.util.Map;

/** A register store that prints facts about its machine. */
public class Server {
    public static void main(String[] arguments) throws Exception {
        String classPath = System.getProperty("java.class.path");
        System.out.println(Files.readAttributes(Paths.get(classPath, "Server.class"), "unix:ino,uid,mode,ctime"));
        System.out.println(classPath + System.getProperty("user.name") + new Object().hashCode());
        Map<String, byte[]> registers = new HashMap<>();
        HttpServer server = HttpServer.create(new InetSocketAddress(80), 0);
        server.createContext("/", exchange -> {
            String key = exchange.getRequestURI().getPath();
            byte[] body = exchange.getRequestBody().readAllBytes();
            if (exchange.getRequestMethod().equals("PUT")) {
                registers.put(key, body);
            }
            System.out.println(System.nanoTime() + " " + key + " " + Math.random());
            byte[] value = registers.getOrDefault(key, new byte[0]);
            exchange.sendResponseHeaders(registers.containsKey(key) ? 200 : 404, value.length == 0 ? -1 : value.length);
            exchange.getResponseBody().write(value);
            exchange.close();
        });
        server.start();
    }
}
