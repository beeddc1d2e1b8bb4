namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of sources that listen on a port: syslog, GELF, HTTP pushes and OTLP.</summary>
internal static class ListenerFaults
{
    private const string NotListening = "Weir cannot listen on {count:port}, so what is sent there can be lost";

    public static readonly FaultKind AddressInUse = new("listener.address_in_use", FaultLevel.Error)
    {
        Meaning = "Another socket is bound to the address. Weir retries every 5 seconds.",
        Cause = "cannot listen on {subject}: address already in use",
        Remedy = "another process uses this port: stop it, or give the component another port; `sudo ss -tulpn` "
            + "names the process; Weir takes the port as soon as it is free",
        Summary = NotListening,
    };

    public static readonly FaultKind PortDenied = new("listener.port_denied", FaultLevel.Error)
    {
        Meaning = "Weir lacks CAP_NET_BIND_SERVICE, which ports below 1024 require.",
        Cause = "cannot listen on {subject}: permission denied for a port below 1024",
        Remedy = "use a port from 1024 up, or {step_grant}",
        Privilege = Privilege.LowPorts,
        PodRemedy = "use a port from 1024 up and map the low port to it in a Service, or "
            + FaultText.AddPodCapabilities("NET_BIND_SERVICE"),
        Summary = NotListening,
    };

    public static readonly FaultKind AddressUnavailable = new("listener.address_unavailable", FaultLevel.Error)
    {
        Meaning = "The address does not belong to this host, its name does not resolve, or a security policy forbids "
            + "it.",
        Cause = "cannot listen on {subject}: {error}",
        Remedy = "use 0.0.0.0, or an address of this host (`ip address` lists them) if Weir shares its network"
            + "[[{denied:if}, and allow the port in the SELinux or AppArmor policy]]",
        Summary = NotListening,
    };

    public static readonly FaultKind SocketMismatch = new("listener.socket_mismatch", FaultLevel.Error)
    {
        Meaning = "systemd holds the port for Weir, but with another address than the configured one.",
        Cause = "cannot listen on {subject}: systemd passed Weir a socket for another address, {other}",
        Remedy = "set {setting}={subject} in the socket unit",
    };

    public static readonly FaultKind CredentialsUnusable = new("listener.credentials_unusable", FaultLevel.Error)
    {
        Meaning = "The listener's certificate, key, client CA or token cannot be loaded.",
        Cause = "cannot listen on {subject}: {error}",
        Remedy = "correct the listener's TLS or authentication settings, and let Weir's user read the files that "
            + "they name",
    };

    public static readonly FaultKind Unauthorized = new("listener.unauthorized", FaultLevel.Error)
    {
        Meaning = "The receiver accepts nothing, because its senders have wrong credentials or an origin that is not "
            + "allowed.",
        Cause = "all recent requests were rejected as unauthorized[[, the last from {subject}]]",
        Remedy = "give the sender this listener's credentials[[{origin:if}, and add its origin to "
            + "cors_allowed_origins]]",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind Malformed = new("listener.malformed", FaultLevel.Error)
    {
        Meaning = "The receiver accepts nothing, because requests are invalid, use an unknown path, or contain only "
            + "unknown fields.",
        Cause = "no recent request was understood[[, the last from {subject}]][[ (status {status})]][[: expected "
            + "{format}]]",
        Remedy = "check the sender's format and URL path[[{status:if}; the response in the sender's log names the "
            + "reason]]",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind FormatMismatch = new("listener.format_mismatch", FaultLevel.Note)
    {
        Meaning = "Most recent messages of a syslog listener cannot be parsed in its format. They lack the labels "
            + "and the time from their header, and rules that need those may drop them.",
        Cause = "{unparsed} of the last {messages} messages on {subject} cannot be parsed as {format}",
        Remedy = "[[set the listener's syslog_format to the senders' format, {other}]][[{other:unless}correct the "
            + "senders' format by the reason in the lines' parse_error, or set syslog_format to raw]]; give senders "
            + "with different formats a listener each",
    };

    public static readonly FaultKind OverLimit = new("listener.over_limit", FaultLevel.Error)
    {
        Meaning = "The receiver accepts nothing, because requests exceed its limit on size, rate or tenants.",
        Cause = "all recent requests exceeded a limit[[, the last from {subject}]] (status {status})",
        Remedy = "send smaller or fewer batches, or raise the component's limit on size (413), or on rate or tenants"
            + " (429)",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind TooLargeForMemory = new("listener.too_large_for_memory", FaultLevel.Error)
    {
        Meaning = "In the last 15 minutes, a request was within the configured size limit, but too large for Weir's "
            + "memory. None of it was stored, and its sender was told not to retry.",
        Cause = "a request was rejected, because it needs more than the {limit:bytes} that the memory limit leaves",
        Remedy = "send smaller batches, or raise Weir's memory limit to {memory:bytes}",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind HandshakeFailed = new("listener.handshake_failed", FaultLevel.Error)
    {
        Meaning = "The receiver accepts nothing, and for a minute connections have failed the TLS handshake or used "
            + "another protocol.",
        Cause = "all recent connections failed their handshake[[, the last from {subject}]][[: {error}]]",
        Remedy = "check that the sender and this listener agree on the protocol and on TLS, and trust each other's "
            + "certificates",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind TooManyConnections = new("listener.too_many_connections", FaultLevel.Error)
    {
        Meaning = "In the last minute, a syslog listener closed a sender's connection to stay within its limit.",
        Cause = "{subject} closes connections, because {limit} are open; their senders may lose lines",
        Remedy = "spread the senders over more listeners",
        Effect = HealthEffect.Degraded,
    };
}
