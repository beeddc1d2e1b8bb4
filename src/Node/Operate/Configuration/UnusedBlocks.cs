using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration;

/// <summary><c>livedebugging</c> has no effect: the web UI always shows live data.</summary>
[ConfigurationBlock("livedebugging")]
public sealed record LiveDebuggingBlockOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("enabled")]
    public bool Enabled { get; init; }
}

/// <summary><c>tracing</c> has no effect: Weir does not emit its own traces.</summary>
[ConfigurationBlock("tracing")]
public sealed record TracingBlockOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("sampling_fraction")]
    public double SamplingFraction { get; init; } = 0.1;

    /// <summary>Has no effect.</summary>
    [Argument("send_traceparent")]
    public bool SendTraceparent { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("write_to")]
    public IReadOnlyList<Value> WriteTo { get; init; } = [];

    /// <summary>Has no effect.</summary>
    [Block("sampler")]
    public TracingSamplerOptions? Sampler { get; init; }
}

/// <summary><c>sampler</c> has no effect.</summary>
public sealed record TracingSamplerOptions
{
    /// <summary>Has no effect.</summary>
    [Block("jaeger_remote")]
    public JaegerRemoteOptions? JaegerRemote { get; init; }
}

/// <summary><c>jaeger_remote</c> has no effect.</summary>
public sealed record JaegerRemoteOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("url")]
    public string Url { get; init; } = "http://127.0.0.1:5778/sampling";

    /// <summary>Has no effect.</summary>
    [Argument("max_operations")]
    public int MaxOperations { get; init; } = 256;

    /// <summary>Has no effect.</summary>
    [Argument("refresh_interval")]
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromMinutes(1);
}

/// <summary>Accepts a settings block that has no effect in Weir, and logs that.</summary>
internal sealed class UnusedSetting<TOptions>(IComponentHost host) : Component<TOptions>(host)
    where TOptions : class
{
    protected override ValueTask ApplyAsync(TOptions options, CancellationToken cancel)
    {
        Log.Write(LogSeverity.Info, Id, "this block is accepted and has no effect");
        return ValueTask.CompletedTask;
    }
}
