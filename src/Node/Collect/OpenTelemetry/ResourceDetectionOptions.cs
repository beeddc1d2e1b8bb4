using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Processors;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry;

/// <summary><c>otelcol.processor.resourcedetection</c> adds attributes of the host to resources.</summary>
[Component("otelcol.processor.resourcedetection", Exports = typeof(TelemetryExports))]
public sealed record ResourceDetectionOptions : IProcessorOptions, IValidated
{
    private const string OfVariable = "env";
    private const string OfHost = "system";
    private const string OfDocker = "docker";

    /// <summary>Detectors to run, in order. The first to detect an attribute sets it.</summary>
    [Argument("detectors")]
    public IReadOnlyList<string> Detectors { get; init; } = [OfVariable];

    /// <summary>Whether attributes that a resource has already are replaced.</summary>
    [Argument("override")]
    public bool Overrides { get; init; } = true;

    /// <summary>Timeout for DNS lookups.</summary>
    [Argument("timeout")]
    [Range(Min = "1ms", Max = "1m"), Clamped]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Has no effect: the supported detectors use no metadata service.</summary>
    [Argument("fail_on_missing_metadata")]
    public bool FailsOnMissingMetadata { get; init; }

    [Block("system")]
    public SystemDetectorOptions SystemDetector { get; init; } = new();

    [Block("docker")]
    public DetectorOptions DockerDetector { get; init; } = new();

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    internal HostNames Host { get; init; } = HostNames.OfSystem;

    public ITelemetryStep CreateStep()
    {
        var found = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var detector in Detectors)
        {
            var attributes = detector switch
            {
                OfVariable => Read(Host.GetVariable("OTEL_RESOURCE_ATTRIBUTES")),
                OfHost => Describe(SystemDetector.Attributes, HostName()),
                _ => Describe(DockerDetector.Attributes, Host.GetName()),
            };
            foreach (var (name, value) in attributes) found.TryAdd(name, value);
        }

        return new ResourceAttributesStep(found, Overrides);
    }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var detector in Detectors)
        {
            if (detector is not (OfVariable or OfHost or OfDocker))
                problems.Add("detectors", $"the detector \"{detector}\" is not supported",
                    "use env, system or docker, and set other attributes in OTEL_RESOURCE_ATTRIBUTES");
        }
    }

    /// <summary>Parses the value of <c>OTEL_RESOURCE_ATTRIBUTES</c>, such as <c>a=b,c=d</c>. Values may be
    /// percent-encoded.</summary>
    internal static IEnumerable<(string, string)> Read(string? text)
    {
        foreach (var pair in (text ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            var split = pair.IndexOf('=', StringComparison.Ordinal);
            if (split > 0) yield return (pair[..split].Trim(), Uri.UnescapeDataString(pair[(split + 1)..].Trim()));
        }
    }

    private static IEnumerable<(string, string)> Describe(DetectedAttributeOptions wanted, string name)
    {
        if (wanted.HostName.IsEnabled) yield return ("host.name", name);
        if (wanted.OsType.IsEnabled) yield return ("os.type", "linux");
        if (wanted.HostArch.IsEnabled)
        {
            yield return ("host.arch", RuntimeInformation.OSArchitecture switch
            {
                Architecture.X64 => "amd64",
                var other => other.ToString().ToLowerInvariant(),
            });
        }

        if (wanted.HostId.IsEnabled && File.Exists("/etc/machine-id"))
            yield return ("host.id", File.ReadAllText("/etc/machine-id").Trim());
        if (wanted.OsDescription.IsEnabled) yield return ("os.description", RuntimeInformation.OSDescription);
    }

    /// <summary>Returns the host name from the first configured source. DNS gives the full name, and the kernel's name
    /// is the fallback.</summary>
    private string HostName()
    {
        var name = Host.GetName();
        if (SystemDetector.HostNameSources is not [not "os", ..]) return name;
        try
        {
            var asked = Host.ResolveAsync(name);
            return asked.Wait(Timeout) ? asked.Result : name;
        }
        catch (AggregateException fault) when (fault.InnerException is SocketException)
        {
            return name;
        }
    }
}

/// <summary>The system lookups that the detectors use.</summary>
/// <param name="GetName">Returns the kernel's host name, including dots. .NET's machine name ends at the first
/// dot.</param>
/// <param name="ResolveAsync">Resolves the fully qualified name through DNS.</param>
/// <param name="GetVariable">Reads an environment variable, and returns null if it is unset.</param>
internal sealed record HostNames(
    Func<string> GetName, Func<string, Task<string>> ResolveAsync, Func<string, string?> GetVariable)
{
    public static HostNames OfSystem { get; } = new(
        Dns.GetHostName,
        async name => (await Dns.GetHostEntryAsync(name)).HostName,
        Environment.GetEnvironmentVariable);
}

/// <summary><c>docker</c> configures the detector of that name.</summary>
public record DetectorOptions
{
    [Block("resource_attributes")]
    public DetectedAttributeOptions Attributes { get; init; } = new();
}

/// <summary><c>system</c> configures the detector of that name.</summary>
public sealed record SystemDetectorOptions : DetectorOptions
{
    /// <summary>Where <c>host.name</c> comes from. <c>dns</c>, <c>lookup</c> and <c>cname</c> query DNS for the full
    /// name, and <c>os</c> uses the kernel's host name. Only the first source is used. If DNS fails, the kernel's name
    /// is the fallback.</summary>
    [Argument("hostname_sources")]
    public IReadOnlyList<string> HostNameSources { get; init; } = ["dns", "os"];
}

/// <summary><c>resource_attributes</c> selects the host attributes to add.</summary>
public sealed record DetectedAttributeOptions
{
    [Block("host.name")]
    public DetectedAttributeSwitch HostName { get; init; } = new() { IsEnabled = true };

    [Block("os.type")]
    public DetectedAttributeSwitch OsType { get; init; } = new() { IsEnabled = true };

    [Block("host.arch")]
    public DetectedAttributeSwitch HostArch { get; init; } = new();

    [Block("host.id")]
    public DetectedAttributeSwitch HostId { get; init; } = new();

    [Block("os.description")]
    public DetectedAttributeSwitch OsDescription { get; init; } = new();
}

/// <summary>Whether the attribute is added.</summary>
public sealed record DetectedAttributeSwitch
{
    /// <summary>Whether to add the attribute to the resource.</summary>
    [Argument("enabled")]
    public bool IsEnabled { get; init; }
}
