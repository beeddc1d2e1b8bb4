using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary><c>prometheus.receive_http</c> receives samples over HTTP with the Prometheus remote write
/// protocol.</summary>
[Component("prometheus.receive_http")]
public sealed record ReceiveHttpOptions : IValidated, IPushListenerOptions
{
    /// <summary>Remote write 1.0.</summary>
    public const string Version1 = "prometheus.WriteRequest";

    /// <summary>Remote write 2.0.</summary>
    public const string Version2 = "io.prometheus.write.v2.Request";

    /// <summary>Receivers of the samples.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ISamplesReceiver> ForwardTo { get; init; } = [];

    /// <summary>Versions of remote write that senders may use. Others get status 415.</summary>
    [Argument("accepted_remote_write_protobuf_messages")]
    public IReadOnlyList<string> Messages { get; init; } = [Version1];

    /// <summary>Has no effect: metadata is not read.</summary>
    [Argument("append_metadata")]
    public bool AppendMetadata { get; init; }

    /// <summary>Has no effect: metadata is not read.</summary>
    [Argument("enable_type_and_unit_labels")]
    public bool EnableTypeAndUnitLabels { get; init; }

    /// <summary>Maximum uncompressed size of a push.</summary>
    [Range(Min = "1KiB", Max = "256MiB")]
    [Argument("max_send_message_size")]
    public ByteSize MessageSizeMax { get; init; } = new(100 * 1024 * 1024);

    /// <inheritdoc/>
    public TimeSpan GracefulShutdownTimeout => TimeSpan.FromSeconds(30);

    /// <summary>Address and limits of the listener.</summary>
    [Block("http")]
    public ApiHttpOptions Http { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var message in Messages)
        {
            if (message is not (Version1 or Version2))
                problems.Add("accepted_remote_write_protobuf_messages",
                    $"\"{message}\" is not a remote write message type",
                    $"use {Version1} or {Version2}");
        }
    }
}
