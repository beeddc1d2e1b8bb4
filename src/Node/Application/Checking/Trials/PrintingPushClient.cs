using System.Buffers;
using System.Text;
using Weir.Node.Operate.DeadLetters;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Snappy;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Checking.Trials;

/// <summary>Prints each entry of a push on its own line instead of sending it, and reports the push as
/// accepted.</summary>
/// <remarks>The tab-separated columns are time, destination, tenant, labels, structured metadata and line. An empty
/// column is <c>-</c>. Newlines within a line are written as <c>\n</c>, and other control characters as in
/// <c>\x1b</c>.</remarks>
/// <param name="component">The id of the destination. The second column shows it with the endpoint.</param>
/// <param name="output">Shared by all clients of a run.</param>
/// <param name="closed">Called when the output has been closed by its reader.</param>
internal sealed class PrintingPushClient(
    string component, string endpoint, TextWriter output, Action closed) : IPushClient
{
    private const int Taken = 204;
    private const string None = "-";

    public ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null)
    {
        var text = new StringBuilder();
        var request = Decompress(body);
        if (tenant.Length == 0) tenant = None;
        switch (FragmentKinds.Of(component))
        {
            case FragmentKind.LokiPush: Append(text, request, tenant); break;
            case FragmentKind.RemoteWrite: AppendSamples(text, request, tenant); break;
            case var kind: AppendRecords(text, OtlpSignals.Of(kind), request, tenant); break;
        }

        try
        {
            lock (output)
            {
                output.Write(text);
                output.Flush();
            }
        }
        catch (IOException) // a closed pipe, as with "| head"
        {
            closed();
        }

        return ValueTask.FromResult(new PushAnswer(PushOutcome.Answered, Taken, TimeSpan.Zero, ""));
    }

    public void Dispose()
    {
        // The caller owns the output.
    }

    /// <summary>Decompresses a Snappy request body that this node has built.</summary>
    internal static ReadOnlySpan<byte> Decompress(IReadOnlyList<ReadOnlyMemory<byte>> body)
    {
        var block = new ArrayBufferWriter<byte>();
        foreach (var piece in body) block.Write(piece.Span);
        if (!SnappyDecoder.TryGetUncompressedLength(block.WrittenSpan, out var length)) throw Unreadable("bad length");
        var request = new byte[length];
        return SnappyDecoder.TryDecompress(block.WrittenSpan, request, out var written)
            ? request.AsSpan(0, written) : throw Unreadable("corrupt Snappy block");
    }

    private void Append(StringBuilder text, ReadOnlySpan<byte> request, string tenant)
    {
        var reader = new PushRequestReader(request);
        var stream = "";
        while (true)
        {
            switch (reader.Read())
            {
                case PushToken.Stream: stream = Encoding.UTF8.GetString(reader.Labels); break;
                case PushToken.Entry:
                    AppendLine(text, TimeOf(reader.Timestamp), tenant, stream,
                        DeadLetterContent.MetadataOf(reader.Metadata) ?? None, Encoding.UTF8.GetString(reader.Line));
                    break;
                case PushToken.Fault: throw Unreadable(reader.Fault);
                default: return;
            }
        }
    }

    /// <summary>Appends one line for each sample, with the value in the last column.</summary>
    private void AppendSamples(StringBuilder text, ReadOnlySpan<byte> request, string tenant)
    {
        var reader = new WriteRequestReader(request);
        var series = "";
        while (true)
        {
            var token = reader.Read();
            switch (token)
            {
                case WriteToken.Series: series = SeriesText.Of(reader.Labels); break;
                case WriteToken.Sample or WriteToken.Histogram:
                    AppendLine(text, TimeOf(reader.Timestamp * UnixNanoseconds.PerMillisecond), tenant, series, None,
                        SeriesText.ValueOf(token, reader.Value));
                    break;
                case WriteToken.Fault: throw Unreadable(reader.Fault);
                case WriteToken.End: return;
            }
        }
    }

    /// <summary>Appends one line for each OTLP record. The last column is the record as JSON, including its
    /// time.</summary>
    private void AppendRecords(StringBuilder text, OtlpSignal signal, ReadOnlySpan<byte> request, string tenant)
    {
        var reader = new ExportRecordReader(request);
        while (reader.TryRead())
            AppendLine(text, None, tenant, None, None, OtlpJsonWriter.RecordText(signal, reader.Record));
    }

    private void AppendLine(
        StringBuilder text, string time, string tenant, string labels, string metadata, string content) =>
        text.Append(time).Append('\t').Append(component).Append(' ').Append(endpoint).Append('\t')
            .Append(OneLine(tenant)).Append('\t').Append(OneLine(labels)).Append('\t').Append(OneLine(metadata))
            .Append('\t').Append(OneLine(content)).Append('\n');

    private static string TimeOf(long timestamp)
    {
        Span<byte> text = stackalloc byte[Rfc3339.BytesMax];
        return Encoding.ASCII.GetString(text[..Rfc3339.WriteFixed(text, timestamp)]);
    }

    private static string OneLine(string text) => TerminalText.Line(text.ReplaceLineEndings("\\n"));

    // This node built the request, so a decoding failure is a bug.
    private static InvalidDataException Unreadable(string fault) => new($"cannot decode a push request: {fault}");
}
