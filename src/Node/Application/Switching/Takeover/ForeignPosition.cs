using System.Globalization;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.Collect.Sources.Journal;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>A source's read position in the form that Promtail and Alloy store.</summary>
/// <param name="Source">The key of the source in Weir.</param>
/// <param name="Reader">Identifies the tailed path or the container within its component. It is the key of the target's
/// labels in <c>AlloyStorage</c>, and "" for a journal.</param>
/// <param name="Name">The path of a file, or <c>cursor-</c> followed by a container's id or a journal's job.</param>
/// <param name="Value">The byte offset in a file, the Unix seconds for a container, or the cursor of a journal.</param>
internal sealed record ForeignPosition(SourceKey Source, string Reader, string Name, string Value)
{
    /// <summary>The prefix of the names of container and journal positions, which are not file paths.</summary>
    public const string CursorPrefix = "cursor-";

    private const string FileComponent = "loki.source.file.";
    private const string DockerComponent = "loki.source.docker.";
    private const string JournalComponent = "loki.source.journal.";
    private const int ContainerIdLength = 64;

    public bool IsContainer => Source.Component.StartsWith(DockerComponent, StringComparison.Ordinal);

    /// <summary>Converts Weir's positions to the form of Promtail and Alloy. A path that was rotated can have a
    /// position for each of its files, and a journal can have several cursors. In both cases, only the newest is
    /// kept.</summary>
    public static IReadOnlyList<ForeignPosition> Newest(
        IEnumerable<SourcePosition> positions, IReadOnlyDictionary<string, string>? jobs = null) =>
    [
        .. from position in positions
           let written = Of(position, jobs)
           where written is not null
           group (written, Sequence: SequenceOf(position)) by (position.Source.Component, written.Reader) into reader
           select reader.MaxBy(one => one.Sequence).written,
    ];

    /// <param name="jobs">See <see cref="JournalJobs"/>.</param>
    /// <returns>Null if Promtail and Alloy have no equivalent of the position.</returns>
    public static ForeignPosition? Of(SourcePosition position, IReadOnlyDictionary<string, string>? jobs)
    {
        var (source, offset, context) = position;
        if (source.Component.StartsWith(FileComponent, StringComparison.Ordinal))
        {
            return FileKeys.TryParse(source.Key, out var path, out var slot, out _)
                ? new(source, FileKeys.ReaderOf(path, slot), path, Text(offset)) : null;
        }

        // A container's key is its id. Other keys, such as "watched-since", exist only in Weir.
        if (source.Component.StartsWith(DockerComponent, StringComparison.Ordinal)
            && source.Key.Length == ContainerIdLength)
            return new(source, source.Key, CursorPrefix + source.Key, Text(offset / UnixNanoseconds.PerSecond));
        if (!source.Component.StartsWith(JournalComponent, StringComparison.Ordinal)
            || source.Key.EndsWith(JournalPositions.NamespaceMark, StringComparison.Ordinal)
            || !JournalPlace.TryParse(context, out var place)) return null;
        var job = jobs?.GetValueOrDefault(source.Component) ?? source.Component[JournalComponent.Length..];
        return new(source, "", CursorPrefix + job, place.Cursor);
    }

    private static long SequenceOf(SourcePosition position) =>
        FileKeys.TryParse(position.Source.Key, out _, out _, out var sequence) ? sequence
        : JournalPlace.TryParse(position.Context, out var place) ? place.StoredAt : 0;

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
