# whoami-java: the web servers of `whoami`, as a Java program (driver `java`), isolated as with `exec`.
#
# To keep this example in one file, the program's source is in the job. From Java 11 on, `java` can run a
# source file. A real job has a `jar_path`, and downloads the file with an `artifact`. This needs Linux, Java
# 11 or later on the node, and an agent that runs as root, so clients that `rehearse` starts do not offer it.
#
# Takes Nomad 1.1.0 or later.

job "whoami-java" {
  datacenters = ["dc1"]
  type        = "service"

  group "web" {
    count = 3

    # How a new version replaces the old one.
    update {
      # One instance at a time, so the other two keep serving.
      max_parallel = 1

      # An instance is healthy after its task has run for this long. There are no checks, because they need
      # Consul or Nomad 1.4.
      health_check     = "task_states"
      min_healthy_time = "1s"

      # An instance that is not healthy by then counts as failed.
      healthy_deadline = "30s"

      # If no instance becomes healthy for this long, the deployment fails.
      progress_deadline = "2m"
    }

    # A crashed task is restarted on its node, up to twice in half a minute. After that, the allocation fails,
    # and the scheduler places another one.
    restart {
      attempts = 2
      interval = "30s"
      delay    = "1s"
      mode     = "fail"
    }

    network {
      # A free port on the node. The task finds its number in NOMAD_PORT_http.
      port "http" {}
    }

    task "server" {
      driver = "java"

      config {
        class       = "local/Whoami.java"
        jvm_options = ["-Xmx24m", "-XX:+UseSerialGC"]
      }

      template {
        destination = "local/Whoami.java"
        change_mode = "noop"

        data = <<EOT
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.time.Instant;

public class Whoami {
  static String pair(String key, String value) {
    return "\"" + key + "\":\"" + value + "\"";
  }

  static String env(String name) {
    return System.getenv().getOrDefault(name, "");
  }

  public static void main(String[] args) throws Exception {
    int port = Integer.parseInt(env("NOMAD_PORT_http"));
    HttpServer server = HttpServer.create(new InetSocketAddress(port), 0);
    server.createContext("/health", exchange -> {
      exchange.sendResponseHeaders(200, -1);
      exchange.close();
    });
    server.createContext("/", exchange -> {
      byte[] body = ("{" + String.join(",",
          pair("version", env("NOMAD_META_version")),
          pair("job", env("NOMAD_JOB_NAME")),
          pair("alloc", env("NOMAD_ALLOC_ID")),
          pair("alloc_index", env("NOMAD_ALLOC_INDEX")),
          pair("node", env("NODE")),
          pair("time", Instant.now().toString())) + "}").getBytes();
      exchange.getResponseHeaders().add("Content-Type", "application/json");
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
    Runtime.getRuntime().addShutdownHook(new Thread(() -> server.stop(2)));
    server.start();
    System.out.println("workload version " + env("NOMAD_META_version") + " started");
  }
}
EOT
      }

      meta {
        version = "1"
      }

      # Nomad sets many variables for a task, but none with the name of its node.
      env {
        NODE = "${node.unique.name}"
      }

      # Before it exits, the task finishes the requests that it has started.
      kill_signal  = "SIGTERM"
      kill_timeout = "5s"

      shutdown_delay = "2s"

      resources {
        cpu    = 50
        memory = 96
      }
    }
  }
}
