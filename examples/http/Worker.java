// A web application that serves on every replica, and sends mail from one replica at a time.
// Needs Linux, JDK 17 or later, and a sidecar: see docs/applications.md.
//
//   java Worker.java

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;

public class Worker {
  static final int PORT = Integer.parseInt(env("PORT", "8080"));
  static final String STATUS_URL = env("STATUS_URL", "http://127.0.0.1:4001/names/mail/status");
  // A stand-in for your mail API.
  static final String MAIL_URL = env("MAIL_URL", "http://127.0.0.1:" + PORT + "/");
  // The longest piece of work. It must be the same on all replicas.
  static final long WORK_MS = Long.parseLong(env("WORK_MS", "5000"));
  // Enough for the sidecar to respond.
  static final long HOLD_MS = Long.parseLong(env("HOLD_MS", "500"));
  // The pause between two pieces.
  static final long PERIOD_MS = Long.parseLong(env("PERIOD_MS", "1000"));
  static final long POLL_MS = Math.min(PERIOD_MS, 1000);
  static final long DRAIN_MS = 5000;
  // The longest shutdown. If your work is a batch, replace WORK_MS with the time for all of it.
  static final long SHUTDOWN_MS = HOLD_MS + WORK_MS + DRAIN_MS + 2000;

  static final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  static final int LOCK_PORT = 24001; // Any UDP port that no server on the machine uses.
  static DatagramSocket lock;
  static long lastToken;
  static long readyAt;
  static long quietUntil = now();
  static volatile boolean isDraining;

  /** Allows one piece of work. No other replica works until now() reaches the deadline. */
  record Permit(long token, long deadline) {}

  interface Work {
    void run(Permit permit) throws Exception;
  }

  /**
   * Returns whether this process can ask for holds. Every process beside the leader's sidecar would
   * get the hold, such as the old and the new one in a reload, so only the one with the lock asks.
   * The lock is a socket on a loopback address, so the kernel releases it when the process exits.
   */
  static synchronized boolean takeLock() throws IOException {
    if (lock != null && !lock.isClosed()) return true;
    int hash = STATUS_URL.hashCode();
    byte[] address = {127, (byte) (hash >> 16), (byte) (hash >> 8), (byte) hash};
    try {
      lock = new DatagramSocket(LOCK_PORT, InetAddress.getByAddress(address));
      lastToken = 0; // Another process might have been working with the same token.
      return true;
    } catch (BindException inUse) {
      return false;
    }
  }

  /**
   * Returns a permit with at least WORK_MS left, or nothing if this replica must not begin any
   * work. The factors 1.25 and 0.9 allow for clock drift: see docs/internals/safety.md.
   */
  static synchronized Optional<Permit> askToWork() {
    try {
      if (!takeLock()) return Optional.empty();
      long askedAt = now(); // The hold counts from before the request.
      var url = URI.create(STATUS_URL + "?hold=" + HOLD_MS + "&work=" + WORK_MS);
      String status = send(HttpRequest.newBuilder(url).build(), askedAt + HOLD_MS);
      long heldForMs = numberIn(status, "held_for_ms");
      if (heldForMs == 0) return Optional.empty(); // This replica is not the leader.
      long token = numberIn(status, "token");
      if (token != lastToken) {
        long waitMs = Math.round(1.25 * WORK_MS);
        lastToken = token;
        readyAt = now() + waitMs;
        System.out.println("waiting " + waitMs + " ms for the previous leader's work to finish");
      }
      long deadline = askedAt + (long) (0.9 * heldForMs) + WORK_MS;
      if (askedAt >= readyAt && deadline - now() >= WORK_MS) {
        return Optional.of(new Permit(token, deadline));
      }
    } catch (Exception error) {
      warn(error);
    }
    return Optional.empty();
  }

  /**
   * Runs the work periodically while this replica is the leader. Once stop is released, it
   * finishes the call in progress and returns.
   */
  static void whileLeader(Work work, CountDownLatch stop) throws InterruptedException {
    Optional<Permit> permit;
    do {
      permit = askToWork();
      try {
        if (permit.isPresent() && stop.getCount() > 0) work.run(permit.get());
      } catch (Exception error) {
        warn(error);
      }
    } while (!stop.await(permit.isPresent() ? PERIOD_MS : POLL_MS, MILLISECONDS));
    if (lock != null) lock.close();
  }

  /**
   * One piece of work, which must end by the deadline. The fencing token lets the receiver reject
   * a request that arrives late.
   */
  static void sendOneMail(Permit permit) throws Exception {
    var request = HttpRequest.newBuilder(URI.create(MAIL_URL))
        .header("Fencing-Token", Long.toString(permit.token()))
        .POST(HttpRequest.BodyPublishers.noBody());
    send(request.build(), permit.deadline());
    System.out.println("sent mail with token " + permit.token());
  }

  public static void main(String[] arguments) throws Exception {
    var server = HttpServer.create(new InetSocketAddress(PORT), 0);
    server.createContext("/", exchange -> respond(exchange, 200, "Hello from every replica\n"));
    // /healthz says nothing about the election, so a replica keeps serving without its sidecar.
    server.createContext("/healthz", exchange -> respond(exchange, isDraining ? 503 : 200, ""));

    // SIGTERM and SIGINT run this hook, and the JVM exits as soon as the hook returns.
    var stop = new CountDownLatch(1);
    var stopped = new Semaphore(0);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      stop.countDown();
      try {
        // If the work calls System.exit(), it waits for this hook. Without a limit, the replica
        // would stay healthy and remain the leader, but never work again.
        stopped.tryAcquire(SHUTDOWN_MS, MILLISECONDS);
      } catch (InterruptedException error) {
        Thread.currentThread().interrupt();
      }
    }));

    try {
      server.start();
      whileLeader(Worker::sendOneMail, stop);
      // Fail /healthz only after the work has finished, because the sidecar then hands over, which
      // would cut a batch short. Keep serving until load balancers have noticed too.
      isDraining = true;
      Thread.sleep(DRAIN_MS);
    } finally {
      server.stop(1);
      stopped.release();
    }
  }

  static void respond(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(body.getBytes());
    }
  }

  /** Returns the body of a successful response. Aborts the request at the deadline. */
  static String send(HttpRequest request, long deadline) throws Exception {
    // HttpRequest's own timeout would not cover the response's body.
    var pending = client.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    try {
      var response = pending.get(deadline - now(), MILLISECONDS);
      if (response.statusCode() < 300) return response.body();
      throw new IOException(
          request.uri() + " returned " + response.statusCode() + ": " + response.body());
    } finally {
      pending.cancel(true);
    }
  }

  /** The JDK has no JSON parser. In your application, use the one that you already have. */
  static long numberIn(String json, String key) throws IOException {
    var match = Pattern.compile('"' + key + "\":\\s*(\\d+)").matcher(json);
    if (!match.find()) throw new IOException("the sidecar's response has no " + key);
    return Long.parseLong(match.group(1));
  }

  /** Logs at most one line every 10 s, because the loop keeps failing while the sidecar is down. */
  static synchronized void warn(Exception error) {
    if (now() < quietUntil) return;
    quietUntil = now() + 10_000;
    System.err.println("cannot send mail: " + error);
  }

  /** Reads the monotonic clock, in milliseconds. */
  static long now() {
    return System.nanoTime() / 1_000_000;
  }

  static String env(String name, String fallback) {
    return System.getenv().getOrDefault(name, fallback);
  }
}
