using System.Buffers;
using System.Globalization;
using System.Net;
using Weir.Node.Collect.OpenTelemetry.Receiving;
using Weir.Node.Operate.Configuration;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Collect.OpenTelemetry;

/// <summary>Configurations and requests that fit into a row of a table. In configurations, single quotes stand for
/// double ones, and a semicolon for the end of a line.</summary>
internal static class TelemetryText
{
    private static readonly ComponentCatalog Catalog =
        ComponentCatalog.Scan(typeof(Parser).Assembly, typeof(OtlpSource).Assembly);

    public static ReadConfiguration Read(string text) =>
        new ConfigurationReader(Stability.Experimental, new ConfigurationFormat())
            .Read([new SourceFile("t.alloy", text.Replace('\'', '"').Replace(';', '\n'))]);

    /// <summary>Loads the component that has these options.</summary>
    /// <param name="body">What stands in its block.</param>
    /// <param name="handler">A component of authentication that it refers to. It gets the label <c>a</c>.</param>
    public static T Load<T>(string body, string handler = "")
    {
        var name = Catalog.Names.Single(one => Catalog.TryFind(one, out var found) && found.Options == typeof(T));
        var output = typeof(T).GetProperty("Output") is null ? "" : "output { }";
        if (handler.Length > 0) handler = handler.Insert(handler.IndexOf(' '), " 'a'");
        var read = Read($"{handler};{name} 't' {{;{body};{output};}}");
        var exports = new Dictionary<string, object?>();
        foreach (var plan in read.Plans ?? throw new InvalidDataException(string.Join('\n', read.Errors)))
        {
            var (options, errors) = plan.Evaluate(id => exports.GetValueOrDefault(id));
            if (options is T wanted) return wanted;
            if (options is not IAuthenticationOptions authentication)
                throw new InvalidDataException(string.Join('\n', errors));
            exports[plan.Id] = new AuthenticationExports { Handler = authentication.ToHandler() };
        }

        throw new InvalidDataException($"{name} is not there");
    }

    public static TelemetryOutputOptions To(ITelemetryReceiver receiver) =>
        new() { Logs = [receiver], Metrics = [receiver], Traces = [receiver] };

    /// <param name="items">Records, metrics or spans in the form of <see cref="ShortJson"/>.</param>
    /// <param name="resource">Its attributes, likewise.</param>
    public static byte[] Request(OtlpSignal signal, string items, string resource = "")
    {
        var (kind, field) = signal switch
        {
            OtlpSignal.Logs => ("Logs", "logRecords"),
            OtlpSignal.Metrics => ("Metrics", "metrics"),
            _ => ("Spans", "spans"),
        };
        return ShortJson.Parse(signal, $$"""
            {'resource{{kind}}':[{'resource':{'attributes':[{{resource}}]},
            'scope{{kind}}':[{'scope':{'name':'lib','version':'2'},'{{field}}':[{{items}}]}]}]}
            """);
    }

    /// <inheritdoc cref="Request"/>
    public static TelemetryBatch Batch(OtlpSignal signal, string items, string resource = "", string? sender = null)
    {
        var request = Request(signal, items, resource);
        if (!ExportRequest.TryInspect(signal, request, out var facts, out var fault))
            throw new InvalidDataException(fault);
        var bytes = ArrayPool<byte>.Shared.Rent(request.Length);
        request.CopyTo(bytes, 0);
        return new TelemetryBatch(signal, bytes, request.Length, facts)
        {
            Sender = sender is null ? null : IPAddress.Parse(sender),
        };
    }

    /// <summary>As <c>a=text b=int:1</c>.</summary>
    public static string Describe(IEnumerable<KeyValue> attributes) => string.Join(' ', attributes.Select(one =>
        $"{one.Key}=" + one.Value.ValueCase switch
        {
            AnyValue.ValueOneofCase.IntValue => $"int:{one.Value.IntValue}",
            AnyValue.ValueOneofCase.DoubleValue =>
                $"double:{one.Value.DoubleValue.ToString(CultureInfo.InvariantCulture)}",
            AnyValue.ValueOneofCase.BoolValue => $"bool:{one.Value.BoolValue}",
            _ => one.Value.StringValue,
        }));
}
