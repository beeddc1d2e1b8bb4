using System.Globalization;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The checksum of the block before an offset.</summary>
internal readonly record struct ResumePoint(long Offset, uint Crc)
{
    /// <summary>The number of bytes that the checksum covers. A block this long includes a line's timestamp, so it
    /// differs even between otherwise equal lines.</summary>
    private const int BlockBytes = 4096;

    public static ResumePoint Take(IFileContent content, long offset)
    {
        Span<byte> block = stackalloc byte[BlockBytes];
        return new ResumePoint(offset, Fingerprint.Of(block[..content.Read(block, offset - BlockBytes)]).Crc);
    }
}

/// <summary>Offsets before a position at which reading can resume if the file loses its end. They are dense near the
/// position, because a power failure loses only the last seconds of a file.</summary>
/// <param name="Sequence">The sequence number of the generation that the points belong to.</param>
/// <param name="Points">In ascending order.</param>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed record ResumePoints(long Sequence, IReadOnlyList<ResumePoint> Points)
{
    /// <summary>The smallest distance between two points.</summary>
    public const int StepBytes = 32 * 1024;

    /// <summary>The largest distance between two resume points. It limits a file to 30 points, which reach back about 1
    /// GiB.</summary>
    private const int StepBytesMax = 256 * 1024 * 1024;

    /// <summary>The number of resume points kept for each step size. With four, resuming after a file lost its end
    /// rereads fewer bytes than were lost, or at most <see cref="StepBytes"/>.</summary>
    private const int PointsPerStep = 4;

    private const string Version = "p1";

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public long End => Points.Count == 0 ? 0 : Points[^1].Offset;

    /// <summary>Returns the position key under which a path's resume points are stored. They are kept next to the
    /// <see cref="PathRecord"/>, so that the format of file positions stays unchanged.</summary>
    public static SourceKey GetKey(string component, string path, int slot) =>
        FileKeys.Of(PathRecord.GetComponent(component), path, slot, 1);

    /// <summary>Returns the stored resume points at or before a position. Later points are left out, because the lines
    /// before them may never have reached the spool.</summary>
    public static IEnumerable<ResumePoint> Find(ISourcePositions positions, SourcePosition position)
    {
        if (!FileKeys.TryParse(position.Source.Key, out var path, out var slot, out var sequence)) return [];
        var stored = Parse(positions.Find(GetKey(position.Source.Component, path, slot))?.Context ?? "");
        return stored?.Sequence == sequence ? stored.Points.Where(point => point.Offset <= position.Offset) : [];
    }

    /// <returns>Null if the text is damaged, or has another version.</returns>
    public static ResumePoints? Parse(string context)
    {
        if (context.Split(' ') is not [Version, var sequenceText, .. var pairs]
            || !long.TryParse(sequenceText, Invariant, out var sequence)) return null;
        var points = new List<ResumePoint>();
        foreach (var pair in pairs)
        {
            if (pair.Split(':') is not [var offsetText, var sumText]
                || !long.TryParse(offsetText, Invariant, out var offset) || offset < StepBytes
                || !uint.TryParse(sumText, NumberStyles.AllowHexSpecifier, Invariant, out var sum)) return null;
            points.Add(new ResumePoint(offset, sum));
        }

        return new ResumePoints(sequence, points);
    }

    public string Format()
    {
        var pairs = Points.Select(point => string.Create(Invariant, $" {point.Offset}:{point.Crc:x}"));
        return string.Create(Invariant, $"{Version} {Sequence}{string.Concat(pairs)}");
    }

    /// <summary>Returns the resume points for a later read offset: the last four multiples of <see cref="StepBytes"/>
    /// up to it, the last four multiples of twice that, and so on. Only new points are read from the file.</summary>
    public ResumePoints Advance(IFileContent content, long offset)
    {
        var offsets = new HashSet<long>();
        for (long step = StepBytes; step <= StepBytesMax; step *= 2)
        {
            var last = offset / step;
            for (var multiple = Math.Max(1, last - PointsPerStep + 1); multiple <= last; multiple++)
                offsets.Add(multiple * step);
        }

        var kept = Points.Where(point => offsets.Contains(point.Offset));
        var added = offsets.Where(at => at > End).Order().Select(at => ResumePoint.Take(content, at));
        return this with { Points = [.. kept, .. added] };
    }
}
