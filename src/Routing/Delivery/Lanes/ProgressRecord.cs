using System.Text;
using Weir.Protocol.Checksums;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Names a fragment in a <see cref="ProgressRecord"/>. A spool that was restored from a copy uses ids again,
/// so the checksum is part of the name.</summary>
internal sealed record FragmentName(long Id, uint Checksum)
{
    public static FragmentName Of(Fragment fragment) => new(fragment.Id, Crc32C.Of(fragment.Body.Span));
}

/// <summary>Encodes the progress of fragments, for the spool and for messages between hosts and writers.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal static class ProgressRecord
{
    private const byte Version = 1;

    /// <summary>The most distinct responses in a record. Further rejections reuse a response with the same cause, if
    /// there is one.</summary>
    private const int ResponsesMax = 16;

    private const int DetailLengthMax = 1024;

    public static byte[] Write(IReadOnlyDictionary<FragmentName, FragmentProgress> fragments)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        var responses = new List<Rejection>();
        var numbers = new Dictionary<Rejection, int>();
        writer.Write(Version);
        writer.Write7BitEncodedInt(fragments.Count);
        foreach (var (name, progress) in fragments)
        {
            writer.Write7BitEncodedInt64(name.Id);
            writer.Write(name.Checksum);
            writer.Write7BitEncodedInt(progress.Ranges.Count);
            var end = 0;
            foreach (var range in progress.Ranges)
            {
                writer.Write7BitEncodedInt(range.First - end);
                writer.Write7BitEncodedInt(range.Count);
                writer.Write((byte)range.State);
                if (range.State == EntryState.Rejected) WriteRejection(writer, range.Why!, responses, numbers);
                end = range.End;
            }
        }

        return bytes.ToArray();
    }

    /// <returns>Empty for a malformed record or a later version. The fragments are then sent again, in doubt.</returns>
    public static Dictionary<FragmentName, FragmentProgress> Read(byte[] record)
    {
        if (record is not [Version, ..]) return [];
        using var reader = new BinaryReader(new MemoryStream(record, 1, record.Length - 1));
        var fragments = new Dictionary<FragmentName, FragmentProgress>();
        var responses = new List<Rejection>();
        try
        {
            for (var left = ReadNumber(reader, record.Length); left > 0; left--)
            {
                var name = new FragmentName(reader.Read7BitEncodedInt64(), reader.ReadUInt32());
                fragments[name] = new FragmentProgress(ReadRanges(reader, responses));
            }

            return fragments;
        }
        catch (Exception malformed) when (malformed is IOException or FormatException)
        {
            return [];
        }
    }

    /// <summary>Writes the number of a response, and the response itself where it first occurs.</summary>
    private static void WriteRejection(
        BinaryWriter writer, Rejection why, List<Rejection> responses, Dictionary<Rejection, int> numbers)
    {
        if (!numbers.TryGetValue(why, out var number))
        {
            var alike = responses.Count < ResponsesMax ? -1 : responses.FindIndex(known => known.Reason == why.Reason
                && Rejections.Classify(known.Detail) == Rejections.Classify(why.Detail));
            number = alike < 0 ? responses.Count : alike;
            numbers[why] = number;
        }

        writer.Write7BitEncodedInt(number);
        if (number < responses.Count) return;
        responses.Add(why);
        writer.Write(why.Reason);
        writer.Write7BitEncodedInt(why.Status);
        writer.Write(FaultText.Cut(why.Detail, DetailLengthMax));
    }

    private static List<EntryRange> ReadRanges(BinaryReader reader, List<Rejection> responses)
    {
        var ranges = new List<EntryRange>();
        var end = 0;
        for (var left = ReadNumber(reader, int.MaxValue); left > 0; left--)
        {
            var first = end + ReadNumber(reader, int.MaxValue - end);
            var count = ReadNumber(reader, int.MaxValue - first);
            var state = (EntryState)ReadNumber(reader, (int)EntryState.Rejected);
            var why = state == EntryState.Rejected ? ReadRejection(reader, responses) : null;
            ranges.Add(new EntryRange(first, count, state, why));
            end = first + count;
        }

        return ranges;
    }

    private static Rejection ReadRejection(BinaryReader reader, List<Rejection> responses)
    {
        var number = ReadNumber(reader, responses.Count);
        if (number < responses.Count) return responses[number];

        // A writer uses the reason as a metric label, and a host could send any text, so only known reasons are
        // accepted.
        var reason = reader.ReadString();
        if (!DropReason.IsRejection(reason)) reason = DropReason.IngesterError;
        responses.Add(new Rejection(reason, reader.Read7BitEncodedInt(), reader.ReadString()));
        return responses[number];
    }

    private static int ReadNumber(BinaryReader reader, int most)
    {
        var number = reader.Read7BitEncodedInt();
        return number >= 0 && number <= most ? number : throw new FormatException("a number is out of range");
    }
}
