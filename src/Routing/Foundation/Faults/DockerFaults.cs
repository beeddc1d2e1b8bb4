namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of a Docker or Podman engine, and of the logs of its containers.</summary>
internal static class DockerFaults
{
    private const string NoEngine = "Weir cannot reach Docker, so it reads no container logs for now";

    public static readonly FaultKind SocketMissing = new("docker.socket_missing", FaultLevel.Error)
    {
        Meaning = "The engine's socket does not exist. It is a note if the built-in configuration found the socket and "
            + "has never reached the engine.",
        Cause = "{subject} does not exist",
        Remedy = "start Docker, correct the socket's path, or mount the socket if Weir runs in a container; Weir then "
            + "catches up with the logs that Docker still has; without Docker, remove the Docker components",
        Summary = NoEngine,
    };

    public static readonly FaultKind SocketDenied = new("docker.socket_denied", FaultLevel.Error)
    {
        Meaning = "Weir's user cannot open the engine's socket. It is a note if the built-in configuration found the "
            + "socket and has never reached the engine.",
        Cause = "permission denied for {subject}",
        Remedy = "{step_join_docker}",
        PodRemedy = "add the ID of the socket's group " + FaultText.AddPodGroup,
        Summary = NoEngine,
    };

    public static readonly FaultKind NotRunning = new("docker.not_running", FaultLevel.Error)
    {
        Meaning = "The engine's socket exists, but refuses connections. It is a note if the built-in configuration "
            + "found the socket and has never reached the engine.",
        Cause = "nothing is listening on {subject}",
        Remedy = "start Docker",
        Summary = NoEngine,
    };

    public static readonly FaultKind Unreachable = new("docker.unreachable", FaultLevel.Error)
    {
        Meaning = "A connection to the engine failed. Discovery keeps its last targets.",
        Cause = "cannot reach the Docker engine at {subject}: {error}",
        Remedy = "check that Docker is running, and check host and the TLS settings",
        Summary = NoEngine,
    };

    public static readonly FaultKind Unresponsive = new("docker.unresponsive", FaultLevel.Error)
    {
        Meaning = "The engine accepted a request and did not answer within 30 seconds.",
        Cause = "the Docker engine at {subject} does not respond: {error}",
        Remedy = "check whether `docker ps` hangs too, and restart Docker if it does",
        Summary = NoEngine,
    };

    public static readonly FaultKind Forbidden = new("docker.forbidden", FaultLevel.Error)
    {
        Meaning = "The engine or a proxy rejected a request with 401 or 403.",
        Cause = "access to {subject} is denied: {error}",
        Remedy = "allow this request in the socket proxy or authorization plugin, and check the credentials",
    };

    public static readonly FaultKind RequestFailed = new("docker.request_failed", FaultLevel.Error)
    {
        Meaning = "The engine returned an error or an invalid response, or keeps closing its event stream.",
        Cause = "a request to the Docker engine at {subject} failed: {error}",
        Remedy = "check the engine's log, that host is the address of a Docker engine, and that any proxy allows this "
            + "request",
    };

    public static readonly FaultKind NetworksDenied = new("docker.networks_denied", FaultLevel.Note)
    {
        Meaning = "A proxy blocks the list of networks. All containers are still discovered.",
        Cause = "access to /networks is denied, so targets have only the name, id and IP address of their network",
        Remedy = "for the other network labels, set NETWORKS=1 in docker-socket-proxy",
    };

    public static readonly FaultKind LogUnreadable = new("docker.log_unreadable", FaultLevel.Error)
    {
        Meaning = "For 30 seconds, requests for a container's log have failed, hung, or returned only errors in their "
            + "body. Or two connections in a row stayed silent although the log has new lines.",
        Cause = "cannot read the logs of {subject}: {error}",
        Remedy = "check `docker logs {subject} --follow`, and any proxy between Weir and the engine",
        Summary = "{count:container log} cannot be read",
    };

    public static readonly FaultKind LogRemoved = new("loss.container_log_removed", FaultLevel.Warning)
    {
        Meaning = "The engine rotated Weir's position out of a container's log, or a container was removed with lines "
            + "that Weir knew to be unread. The number of lost lines is unknown.",
        Cause = "{count:container log} lost unread lines to a rotation or removal",
        Remedy = "the node's log names the containers and times; raise max-size and max-file in the options of the "
            + "logging driver, and remove containers only after Weir has caught up",
        Runbook = "WeirEntriesLost",
    };

    public static readonly FaultKind LogDamaged = new("loss.container_log_damaged", FaultLevel.Warning)
    {
        Meaning = "The engine cannot decode a part of a container's log, typically after a power cut. Weir has resumed "
            + "after it. The number of lost lines is unknown.",
        Cause = "skipped a damaged part of {count:container log}",
        Remedy = "the node's log names the containers and times; recreate them to make `docker logs` work again",
        Runbook = "WeirEntriesLost",
    };

    public static readonly FaultKind LogTruncated = new("docker.log_truncated", FaultLevel.Note)
    {
        Meaning = "A running container's log file was truncated, after which Docker streams no new lines. Weir polls "
            + "the log, so lines arrive later, and a removal can lose the last ones.",
        Cause = "the log of {subject} was truncated, so it is polled",
        Remedy = "run `docker restart {subject}`, and limit logs with the logging driver's max-size instead",
    };

    public static readonly FaultKind DriverUnreadable = new("docker.driver_unreadable", FaultLevel.Warning)
    {
        Meaning = "A container's logging driver keeps no log that the engine can return.",
        Cause = "cannot read the logs of {subject}: {error}",
        Remedy = "use a logging driver that `docker logs` can read, or drop this target",
        Summary = "{count:container log} cannot be read",
    };
}
