using System.Text;
using Weir.Node.Collect.Sources.Faro.SourceMaps;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>Makes the batches of one request: its lines, then its traces.</summary>
/// <param name="bytesHeld">Bytes that the request has already reserved in its share of the memory budget.</param>
internal sealed class FaroBatches(IComponentHost host, FaroSettings settings, PushShare share, long bytesHeld)
{
    /// <summary>The limit on the total size of the log lines made from one request. A request's metadata is repeated in
    /// each line, so a small request can expand to many bytes.</summary>
    private const long LinesBytesMax = 64 * 1024 * 1024;

    /// <summary>Maximum length of a label value that comes from the sender. Loki rejects longer values.</summary>
    private const int LabelLengthMax = 2048;

    private readonly FaroReceiverOptions _options = settings.Options;
    private readonly ReceivedLines _lines = new(host, tenant: "", share: null);
    private long _bytes;

    /// <returns>The batches, whose memory is reserved in the share. Empty if no receiver is configured for the
    /// request's data.</returns>
    /// <exception cref="PayloadLimitException">The lines are too large.</exception>
    /// <exception cref="PushesBusyException">Other requests have used up the memory budget.</exception>
    public async Task<IReadOnlyList<IBatch>> MakeAsync(FaroPayload payload, HttpContext context)
    {
        var isMade = false;
        try
        {
            if (_options.Output.Logs.Count > 0)
            {
                var scripts = payload.Items.SelectMany(item => item.Frames).Select(frame => frame.File);
                var maps = await settings.Maps.FindAsync(
                    scripts, payload.Meta.TextOf("app_release"), context.RequestAborted);
                foreach (var item in payload.Items) AddLine(item, payload.Meta, maps);
            }

            var lines = _lines.Batches;
            share.Hold(bytesHeld + lines.BytesHeld);
            isMade = true;
            return _options.Output.Traces.Count > 0 && payload.TraceFacts.Items > 0
                ? [.. lines.Batches, TracesOf(payload, context.Request)] : lines.Batches;
        }
        finally
        {
            if (!isMade) _lines.Discard();
        }
    }

    private static RequestMetadata MetadataOf(HttpRequest request) => new(
        request.Headers.Where(header => !RequestMetadata.IsSecret(header.Key))
            .ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase),
        username: "");

    private TelemetryBatch TracesOf(FaroPayload payload, HttpRequest request)
    {
        var bytes = BufferPool.Rent(payload.Traces.Length);
        payload.Traces.CopyTo(bytes, 0);
        return new TelemetryBatch(OtlpSignal.Traces, bytes, payload.Traces.Length, payload.TraceFacts)
        {
            Metadata = _options.Server.IncludeMetadata ? MetadataOf(request) : null,
        };
    }

    private void AddLine(FaroItem item, FaroFields meta, IReadOnlyDictionary<string, SourceMap> maps)
    {
        var fields = new FaroFields();
        fields.AddAll(item.Fields);
        if (item.Frames.Count > 0) fields.Set(FaroPayload.Stacktrace, StacktraceOf(item, maps));
        fields.AddAll(meta);
        // Count the fields against the size limit before encoding them. The encoded line may be shorter, because logfmt
        // drops invalid names, but those names still cost CPU time.
        var length = fields.Length;
        Count(length);
        var line = Encoding.UTF8.GetBytes(
            _options.Format == FaroLineFormat.Json ? FaroLine.ToJson(fields) : FaroLine.ToLogfmt(fields));
        Count(Math.Max(line.Length - length, 0));
        _lines.Add(_lines.NextTime(), LabelsOf(fields), line);
    }

    private string StacktraceOf(FaroItem exception, IReadOnlyDictionary<string, SourceMap> maps)
    {
        var text = new StringBuilder(exception.Fields.TextOf(FaroPayload.Stacktrace));
        foreach (var sent in exception.Frames)
        {
            var frame = maps.GetValueOrDefault(sent.File)?.Find(sent.Line, sent.Column) ?? sent;
            text.Append("\n  at ").Append(frame);
            if (_bytes + text.Length > LinesBytesMax) break; // over the limit: AddLine will reject the request
        }

        return text.ToString();
    }

    private void Count(long bytes)
    {
        _bytes += bytes;
        if (_bytes > LinesBytesMax)
            throw new PayloadLimitException($"the lines of the request are larger than {LinesBytesMax} bytes");
        share.Hold(bytesHeld + _bytes);
    }

    private LabelSet LabelsOf(FaroFields fields) => host.Labels.Of(_options.Labels.Select(label =>
        label.Value.Length > 0 ? label : new(label.Key, FaroLine.Cut(fields.TextOf(label.Key), LabelLengthMax))));
}
