using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Json;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>A parsed log line of CRI-O, containerd or Docker. The ranges are offsets into the line.</summary>
/// <param name="Time">Nanoseconds since the Unix epoch.</param>
/// <param name="IsError">True for <c>stderr</c>, false for <c>stdout</c>.</param>
/// <param name="IsPartial">Whether the next line of the same stream continues this line.</param>
/// <param name="IsJson">Whether the content is a JSON string that still contains escapes.</param>
internal readonly record struct ContainerLine(
    long Time, bool IsError, bool IsPartial, bool IsJson, Range Content, Range Tag, Range DockerAttributes)
{
    /// <summary>Docker splits lines longer than this into parts. No flag marks a part: only the last one ends in a line
    /// feed.</summary>
    private const int DockerPartBytes = 16 * 1024;

    private static readonly JsonPaths Paths = JsonPaths.Build([["log"], ["stream"], ["time"], ["attrs"]]);
    private static readonly int LogLeaf = Paths.LeafOf(["log"]);
    private static readonly int StreamLeaf = Paths.LeafOf(["stream"]);
    private static readonly int TimeLeaf = Paths.LeafOf(["time"]);
    private static readonly int AttributesLeaf = Paths.LeafOf(["attrs"]);

    public static bool TryRead(ReadOnlySpan<byte> line, ContainerOperator container, out ContainerLine read)
    {
        read = default;
        return line.StartsWith("{"u8)
            ? container.ReadsDocker && TryReadDocker(line, out read) : container.ReadsCri && TryReadCri(line, out read);
    }

    private static bool TryReadCri(ReadOnlySpan<byte> line, out ContainerLine read)
    {
        read = default;
        if (!CriLine.TryParse(line, out var cri) || !Rfc3339.TryParse(line[..cri.TimeLength], out var time))
            return false;
        read = new ContainerLine(time, line[cri.StreamStart..].StartsWith("stderr"u8), cri.Flag == CriFlag.Partial,
            IsJson: false, cri.ContentStart..line.Length, cri.FlagsStart..(cri.FlagsStart + cri.FlagsLength), default);
        return true;
    }

    private static bool TryReadDocker(ReadOnlySpan<byte> line, out ContainerLine read)
    {
        read = default;
        Span<JsonToken> tokens = stackalloc JsonToken[Paths.Count];
        if (!new JsonScanner(line, tokens).TryScan(Paths.Root) || tokens[LogLeaf].Kind != JsonTokenKind.String
            || !Rfc3339.TryParse(line[RangeOf(tokens[TimeLeaf])], out var time)) return false;
        var stream = line[RangeOf(tokens[StreamLeaf])];
        var isError = stream.SequenceEqual("stderr"u8);
        if (!isError && !stream.SequenceEqual("stdout"u8)) return false;
        var content = RangeOf(tokens[LogLeaf]);
        var isPartial = tokens[LogLeaf].Length >= DockerPartBytes && !EndsInLineFeed(line[content]);
        read = new ContainerLine(
            time, isError, isPartial, IsJson: true, content, default, RangeOf(tokens[AttributesLeaf]));
        return true;
    }

    private static Range RangeOf(JsonToken token) => token.Start..(token.Start + token.Length);

    /// <summary>Whether an escaped JSON string ends in the escape <c>\n</c>. That requires an odd number of backslashes
    /// before the <c>n</c>.</summary>
    private static bool EndsInLineFeed(ReadOnlySpan<byte> escaped) =>
        escaped is [.. var before, (byte)'n'] && (before.Length - before.TrimEnd((byte)'\\').Length) % 2 == 1;
}
