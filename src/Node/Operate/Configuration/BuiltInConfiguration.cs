using System.Text;
using Weir.Node.OperatingSystem;

namespace Weir.Node.Operate.Configuration;

/// <summary>The configuration that <c>weir run</c> uses without a file. It sends this host's container logs, its log
/// files and the node's own log to Loki, to the embedded store, or to the writers of its fleet.</summary>
internal static class BuiltInConfiguration
{
    public const string Name = "built-in configuration";

    private const string DockerSocket = "/var/run/docker.sock";

    /// <param name="environment">Reads variables such as <c>WEIR_LOKI_URL</c> and <c>DOCKER_HOST</c>. Returns null for
    /// an unset one.</param>
    /// <param name="store">Push URL of the node's own store; null on a host, whose writers have the endpoints.</param>
    /// <param name="token">The bearer token that the store requires, or null if it requires none.</param>
    /// <param name="systemLog">The path from <see cref="SystemLogChoice"/>, or null to collect no system log.</param>
    /// <param name="ownContainer">The id of the container whose log has the node's own log; "" for none.</param>
    public static string Compose(
        Func<string, string?> environment, Func<string, bool> exists, string? store, string? token,
        string? systemLog = null, string ownContainer = "") =>
        Write(environment, exists, store, token is null ? null : $"\"{token}\"", systemLog, ownContainer);

    /// <summary>Composes the configuration as a file that still works after a restart, for <c>weir config export</c>.
    /// The store's token is left out because it changes at each start. Over loopback, the node adds the token
    /// itself.</summary>
    public static string ComposeExport(
        Func<string, string?> environment, Func<string, bool> exists, Uri? store, bool needsToken,
        string? systemLog = null, string ownContainer = "")
    {
        if (store?.Host is "0.0.0.0" or "[::]") store = new UriBuilder(store) { Host = "127.0.0.1" }.Uri;
        var token = needsToken && store?.IsLoopback == false ? "sys.env(\"WEIR_TOKEN\")" : null;
        return Write(environment, exists, store?.ToString(), token, systemLog, ownContainer);
    }

    /// <param name="token">An expression in Alloy syntax.</param>
    private static string Write(
        Func<string, string?> environment, Func<string, bool> exists, string? store, string? token,
        string? systemLog, string ownContainer)
    {
        var text = new StringBuilder();
        var docker = FindDocker(environment, exists);
        if (docker is not null) text.Append(Docker.Replace("DOCKER_HOST", docker, StringComparison.Ordinal));
        // Prefer to read Weir's own log from its container, which also has the output of a crash. This needs the
        // default socket, because an engine at another address may not be the one that runs this container.
        var readsOwnContainer = ownContainer.Length > 0 && docker == $"unix://{DockerSocket}";
        text.Replace("OWN_RULE", readsOwnContainer ? OwnContainerRule : "");
        var excluded = systemLog == SystemLogChoice.Syslog ? CopiesOfSyslog : "";
        text.Append(Files.Replace("EXCLUDED", excluded, StringComparison.Ordinal));
        if (!readsOwnContainer) text.Append(OwnLog);
        if (systemLog is not null) text.Append(SystemLog.Replace("SYSTEM_LOG", systemLog, StringComparison.Ordinal));
        if (store is null) return text.Append("loki.write \"default\" { }\n").ToString();
        text.Append(!SendsToOwnStore(environment, hasStore: true)
            ? Loki(environment) : Store
                .Replace("STORE_URL", store, StringComparison.Ordinal)
                .Replace("TOKEN", token is null ? "" : $"\n\t\tbearer_token = {token}", StringComparison.Ordinal));
        return text.ToString();
    }

    /// <param name="hasStore">False on a host, which sends to the writers.</param>
    public static bool SendsToOwnStore(Func<string, string?> environment, bool hasStore) =>
        hasStore && string.IsNullOrEmpty(environment(WeirVariables.LokiUrl));

    /// <summary>Describes the sources that <see cref="Compose"/> chooses, for the start-up message.</summary>
    public static string Describe(Func<string, string?> environment, Func<string, bool> exists) =>
        FindDocker(environment, exists) is null
            ? "Weir collects the readable log files in /var/log and its own log. Docker was not found."
            : "Weir collects Docker container logs, the readable log files in /var/log and its own log.";

    /// <returns>The address of the engine; null if there is none.</returns>
    public static string? FindDocker(Func<string, string?> environment, Func<string, bool> exists) =>
        environment("DOCKER_HOST") is { Length: > 0 } host ? host
        : exists(DockerSocket) ? $"unix://{DockerSocket}" : null;

    private static string Loki(Func<string, string?> environment)
    {
        var has = (string name) => environment(name) is { Length: > 0 };
        var text = new StringBuilder("loki.write \"default\" {\n\tendpoint {\n\t\turl = sys.env(\"WEIR_LOKI_URL\")\n");
        if (has(WeirVariables.LokiTenant)) text.Append("\t\ttenant_id = sys.env(\"WEIR_LOKI_TENANT\")\n");
        if (has(WeirVariables.LokiUser))
        {
            text.Append("\n\t\tbasic_auth {\n\t\t\tusername = sys.env(\"WEIR_LOKI_USER\")\n")
                .Append("\t\t\tpassword = sys.env(\"WEIR_LOKI_PASSWORD\")\n\t\t}\n");
        }

        return text.Append("\t}\n}\n").ToString();
    }

    private const string Docker =
        """
        discovery.docker "containers" {
        	host = "DOCKER_HOST"
        }

        discovery.relabel "containers" {
        	targets = discovery.docker.containers.targets

        	rule {
        		source_labels = ["__meta_docker_container_name"]
        		regex         = "/(.*)"
        		target_label  = "container"
        	}

        	rule {
        		source_labels = ["__meta_docker_container_label_com_docker_compose_project"]
        		target_label  = "project"
        	}

        	rule {
        		source_labels = ["container"]
        		target_label  = "service"
        	}

        	rule {
        		source_labels = ["__meta_docker_container_label_com_docker_compose_service"]
        		regex         = "(.+)"
        		target_label  = "service"
        	}OWN_RULE
        }

        loki.source.docker "containers" {
        	host          = "DOCKER_HOST"
        	targets       = discovery.relabel.containers.output
        	labels        = { job = "docker", host = constants.hostname }
        	relabel_rules = loki.relabel.stream.rules
        	forward_to    = [loki.write.default.receiver]

        	keep_empty_lines = true
        }

        loki.relabel "stream" {
        	forward_to = []

        	rule {
        		source_labels = ["__meta_docker_container_log_stream"]
        		target_label  = "stream"
        	}
        }


        """;

    private const string OwnContainerRule =
        """


        	// Weir's own container.
        	rule {
        		source_labels = ["__meta_weir_own_container"]
        		regex         = "true"
        		target_label  = "component"
        		replacement   = "weir"
        	}
        """;

    private const string Files =
        """
        local.file_match "logs" {
        	path_targets = [{
        		__path__ = "/var/log/**/*.log",
        		job      = "files",
        		host     = constants.hostname,EXCLUDED
        	}]

        	optional = true
        }

        loki.source.file "logs" {
        	targets    = local.file_match.logs.targets
        	forward_to = [loki.write.default.receiver]
        }


        """;

    /// <summary>Excludes the files whose lines rsyslog also writes to /var/log/syslog on Debian and Ubuntu.</summary>
    private const string CopiesOfSyslog =
        "\n\n\t\t__path_exclude__ = \"/var/log/{cron,daemon,kern,lpr,mail,user}.log\",";

    private const string SystemLog =
        """
        loki.source.file "syslog" {
        	targets    = [{__path__ = "SYSTEM_LOG", job = "syslog", host = constants.hostname}]
        	forward_to = [loki.process.syslog.receiver]
        }

        loki.process "syslog" {
        	forward_to = [loki.write.default.receiver]

        	// systemd forwards Weir's own log to syslog, and the logging block already collects it.
        	stage.drop {
        		expression          = `^[^\[]* weir\[\d+\]: ts=`
        		drop_counter_reason = "own_log"
        	}
        }


        """;

    private const string OwnLog =
        """
        logging {
        	write_to = [loki.write.default.receiver]
        }


        """;

    private const string Store =
        """
        loki.write "default" {
        	endpoint {
        		url = "STORE_URL"TOKEN
        	}
        }

        """;
}
