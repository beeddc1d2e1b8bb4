using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary><c>ntp</c> has no effect: this collector is not supported.</summary>
public sealed record NtpOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("server")]
    public string Server { get; init; } = "127.0.0.1";

    /// <summary>Has no effect.</summary>
    [Argument("server_is_local")]
    public bool ServerIsLocal { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("ip_ttl")]
    public int IpTtl { get; init; } = 1;

    /// <summary>Has no effect.</summary>
    [Argument("local_offset_tolerance")]
    public TimeSpan LocalOffsetTolerance { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Has no effect.</summary>
    [Argument("max_distance")]
    public TimeSpan MaxDistance { get; init; } = TimeSpan.FromMicroseconds(3_466_080);

    /// <summary>Has no effect.</summary>
    [Argument("protocol_version")]
    public int ProtocolVersion { get; init; } = 4;
}

/// <summary><c>perf</c> has no effect: this collector is not supported.</summary>
public sealed record PerfOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("cpus")]
    public string Cpus { get; init; } = "";

    /// <summary>Has no effect.</summary>
    [Argument("tracepoint")]
    public IReadOnlyList<string> Tracepoint { get; init; } = [];

    /// <summary>Has no effect.</summary>
    [Argument("disable_hardware_profilers")]
    public bool DisableHardwareProfilers { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("hardware_profilers")]
    public IReadOnlyList<string> HardwareProfilers { get; init; } = [];

    /// <summary>Has no effect.</summary>
    [Argument("disable_software_profilers")]
    public bool DisableSoftwareProfilers { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("software_profilers")]
    public IReadOnlyList<string> SoftwareProfilers { get; init; } = [];

    /// <summary>Has no effect.</summary>
    [Argument("disable_cache_profilers")]
    public bool DisableCacheProfilers { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("cache_profilers")]
    public IReadOnlyList<string> CacheProfilers { get; init; } = [];
}

/// <summary><c>runit</c> has no effect: this collector is not supported.</summary>
public sealed record RunitOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("service_dir")]
    public string ServiceDir { get; init; } = "/etc/service";
}

/// <summary><c>supervisord</c> has no effect: this collector is not supported.</summary>
public sealed record SupervisordOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("url")]
    public string Url { get; init; } = "http://localhost:9001/RPC2";
}
