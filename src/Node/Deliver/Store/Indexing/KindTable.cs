using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Protobuf;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Deliver.Store.Indexing;

/// <summary>Writes and reads the kinds of errors in summaries. Most kinds recur in every block, so it keeps one object
/// for each. Thread-safe.</summary>
internal sealed class KindTable
{
    /// <summary>The limit on cached kinds, about 10 MB. Further kinds get a new object each time.</summary>
    private const int KindsMax = 20_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Tenant, ulong Hash), SummarizedKind> _kinds = [];

    public bool IsFull
    {
        get
        {
            lock (_gate) return _kinds.Count >= KindsMax;
        }
    }

    /// <summary>Returns a key that is equal for all entries that one <see cref="SummarizedKind"/> represents. The key
    /// is never stored.</summary>
    public static ulong GetKey(ErrorEntry error, long writtenAt)
    {
        var identity = error.Identity;
        ReadOnlySpan<ulong> parts =
        [
            identity.Kind, identity.Wording.Hash(0), identity.Base, identity.Family, identity.Wording.Cause,
            identity.Wording.PathKind, (ulong)error.Level, writtenAt > 0 ? 1UL : 0,
        ];
        var key = TableHash.Of(PodLabels.GetPod(error.Metadata), error.Stream.Hash);
        return TableHash.Of(MemoryMarshal.AsBytes(parts), key);
    }

    public static byte[] Encode(ErrorEntry error, long writtenAt)
    {
        var wording = error.Identity.Wording;
        using var identity = new PooledBytes();
        identity.WriteNumber((int)error.Level);
        identity.WriteText((wording with { Mask = 0 }).Format());
        identity.WriteText(wording.FormatMarks() ?? "");
        identity.WriteNumber(wording.Mask);
        identity.WriteNumber((long)error.Identity.Base);
        identity.WriteNumber((long)error.Identity.Family);
        identity.WriteNumber(error.Identity.HasTrace ? 1 : 0);
        identity.WriteBytes(PodLabels.GetPod(error.Metadata));
        identity.WriteNumber((long)error.GetFormerKind());
        // Keeps the totals of lines that were already old when read from a file separate from those of current lines.
        identity.WriteNumber(writtenAt > 0 ? 1 : 0);
        using var kind = new PooledBytes();
        kind.WriteBytes(identity.Span);
        kind.WriteText(error.GetTitle());
        return kind.Span.ToArray();
    }

    /// <summary>Returns the kind of an entry that is not in any summary.</summary>
    public SummarizedKind GetOrAdd(ErrorEntry error, long writtenAt)
    {
        var reader = new SectionReader(Encode(error, writtenAt));
        return Read(ref reader, error.Origin.Tenant, error.Stream);
    }

    /// <summary>Reads what <see cref="Encode"/> has written.</summary>
    public SummarizedKind Read(ref SectionReader reader, string tenant, LabelSet stream)
    {
        var identity = reader.ReadBytes();
        var title = reader.ReadBytes();
        var key = (tenant, TableHash.Of(identity, stream.Hash));
        lock (_gate)
        {
            if (_kinds.TryGetValue(key, out var known)) return known;
            var kind = Decode(new SectionReader(identity), Encoding.UTF8.GetString(title), tenant, stream);
            if (_kinds.Count < KindsMax) _kinds[key] = kind;
            return kind;
        }
    }

    private static SummarizedKind Decode(SectionReader reader, string title, string tenant, LabelSet stream)
    {
        var level = (LineLevel)reader.ReadIndex(LineLevels.Count);
        if (!Wording.TryParse(reader.ReadText(), reader.ReadText(), out var wording))
            throw new InvalidDataException("a kind of error in the store is malformed");
        wording.Mask = (int)reader.ReadNumber();
        var identity = new ErrorIdentity
        {
            Wording = wording, Base = (ulong)reader.ReadNumber(), Family = (ulong)reader.ReadNumber(),
            HasTrace = reader.ReadNumber() != 0,
        };
        return new SummarizedKind
        {
            Tenant = tenant, Stream = stream, Level = level, Identity = identity, Title = title,
            Metadata = CreateMetadata(reader.ReadBytes()), FormerKind = (ulong)reader.ReadNumber(),
        };
    }

    private static byte[] CreateMetadata(ReadOnlySpan<byte> pod)
    {
        const int NameField = 1, ValueField = 2;
        if (pod.IsEmpty) return [];
        var pairBytes = FieldWriter.Bytes("pod"u8.Length) + FieldWriter.Bytes(pod.Length);
        var metadata = new byte[FieldWriter.Bytes(pairBytes)];
        var at = FieldWriter.WriteTag(metadata, PushFields.Metadata, pairBytes);
        at += FieldWriter.Write(metadata.AsSpan(at), NameField, "pod"u8);
        FieldWriter.Write(metadata.AsSpan(at), ValueField, pod);
        return metadata;
    }
}
