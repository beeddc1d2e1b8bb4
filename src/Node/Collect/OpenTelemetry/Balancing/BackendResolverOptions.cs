using System.Globalization;
using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Collect.OpenTelemetry.Balancing;

/// <summary>Block <c>resolver</c> of <c>otelcol.exporter.loadbalancing</c>.</summary>
public sealed record BackendResolverOptions : IValidated
{
    [Block("static")]
    public StaticBackendOptions? Static { get; init; }

    [Block("dns")]
    public DnsBackendOptions? Dns { get; init; }

    [Block("kubernetes")]
    public KubernetesBackendOptions? Kubernetes { get; init; }

    [Block("aws_cloud_map")]
    public CloudMapOptions? CloudMap { get; init; }

    /// <summary>The resolver's name in the OpenTelemetry Collector's metrics.</summary>
    internal string Kind => Static is not null ? "static" : Dns is not null ? "dns" : "k8s";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        object?[] given = [Static, Dns, Kubernetes];
        if (CloudMap is not null)
        {
            problems.Add("aws_cloud_map", "the AWS Cloud Map API is not supported",
                "add DNS records to the namespace, and use dns { hostname = \"SERVICE.NAMESPACE\" }");
        }
        else if (given.Count(one => one is not null) != 1)
            problems.AddToBlock("requires exactly one of the blocks static, dns and kubernetes");
    }
}

/// <summary>A fixed list of backends.</summary>
public sealed record StaticBackendOptions : IValidated
{
    /// <summary>Backends as <c>host:port</c> or <c>host</c>. The port defaults to 4317.</summary>
    [Argument("hostnames", Required = true)]
    public IReadOnlyList<string> Hostnames { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        // The error names the index instead of the value, because a URL may contain a password.
        for (var i = 0; i < Hostnames.Count; i++)
        {
            if (!BackendAddress.IsValid(Hostnames[i]))
                problems.Add("hostnames", $"element {i + 1} is not a valid backend", "use HOST or HOST:PORT");
        }

        if (Hostnames.Count > BackendAddress.BackendsMax)
            problems.Add("hostnames", $"at most {BackendAddress.BackendsMax} backends are allowed");
        if (Hostnames.Count == 0) problems.Warn("hostnames", "it is empty, so everything waits in the spool");
    }
}

/// <summary>Resolves a host name through DNS, and uses each of its IP addresses as a backend.</summary>
public sealed record DnsBackendOptions : IValidated
{
    private const int NameLengthMax = 254;

    /// <summary>Host name, resolved by the system resolver, including <c>/etc/hosts</c> and search domains.</summary>
    [Argument("hostname", Required = true)]
    public string Hostname { get; init; } = "";

    /// <summary>Port to use with each address.</summary>
    [Argument("port")]
    public string Port { get; init; } = "4317";

    /// <summary>Time between two lookups.</summary>
    [Argument("interval")]
    [Wait]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Lookup timeout. After a timeout, the previous backends stay in use.</summary>
    [Argument("timeout")]
    [Wait]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Hostname.Length > NameLengthMax || Uri.CheckHostName(Hostname) == UriHostNameType.Unknown)
            problems.Add("hostname", "it is not a valid host name", "omit the scheme and port");
        if (Port.Length > 0
            && !(ushort.TryParse(Port, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0))
            problems.Add("port", "it must be a number from 1 to 65535");
    }
}

/// <summary>Each ready pod of a Service is a backend.</summary>
public sealed record KubernetesBackendOptions : IValidated
{
    /// <summary><c>NAME.NAMESPACE</c>, or the name of a Service in Weir's own namespace.</summary>
    [Argument("service", Required = true)]
    public string Service { get; init; } = "";

    /// <summary>Each port of each pod is a backend.</summary>
    [Argument("ports")]
    public IReadOnlyList<int> Ports { get; init; } = [BackendAddress.DefaultPort];

    /// <summary>Has no effect: requests to the API server time out after 30 s and are retried indefinitely.</summary>
    [Argument("timeout")]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Backends are <c>POD.NAME.NAMESPACE</c> instead of addresses. It needs the headless Service of a
    /// StatefulSet.</summary>
    [Argument("return_hostnames")]
    public bool ReturnsHostnames { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Uri.CheckHostName(Service) != UriHostNameType.Dns)
            problems.Add("service", "it is not a valid Service name", "use NAME or NAME.NAMESPACE");
        if (Ports.Any(port => port is < 1 or > ushort.MaxValue))
            problems.Add("ports", "each must be from 1 to 65535");
    }
}

/// <summary>The block has no effect: it is rejected, because the AWS Cloud Map API is not supported.</summary>
public sealed record CloudMapOptions
{
    [Argument("namespace")]
    public string Namespace { get; init; } = "";

    [Argument("service_name")]
    public string ServiceName { get; init; } = "";

    [Argument("health_status")]
    public string HealthStatus { get; init; } = "HEALTHY";

    [Argument("interval")]
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(30);

    [Argument("timeout")]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    [Argument("port")]
    public int Port { get; init; }

    [Argument("owner_account")]
    public string OwnerAccount { get; init; } = "";
}
