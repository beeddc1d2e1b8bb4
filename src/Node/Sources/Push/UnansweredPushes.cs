using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Weir.Protocol.Batches;

namespace Weir.Node.Sources.Push;

/// <summary>Pushes that the spool had when the node was killed, while their senders still waited for the answer: they
/// push them again.</summary>
/// <remarks>Kept with the position of the last push. Any thread.</remarks>
internal sealed class UnansweredPushes
{
    /// <summary>Senders that may wait at once; of more, the first are forgotten.</summary>
    private const int CountMax = 256;

    private const int DigestBytes = 16;

    /// <summary>A sender that has not come back for so long has given up.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly HashSet<PushDigest> _digests = [];
    private readonly TimeProvider _time;
    private readonly long _since;

    /// <param name="last">The last position of the process before; null: there was none.</param>
    public UnansweredPushes(SourcePosition? last, TimeProvider time)
    {
        (_time, _since) = (time, time.GetTimestamp());
        // A position before that of its push: a stage held lines of it, which are gone.
        if (last?.Context.Split(' ') is not [var number, var digestsText] || number != TextOf(last.Offset)) return;
        var bytes = new byte[digestsText.Length];
        if (!Convert.TryFromBase64String(digestsText, bytes, out var length) || length < PushDigest.KeyBytes) return;
        Key = bytes[..PushDigest.KeyBytes];
        var digests = bytes[PushDigest.KeyBytes..length].Chunk(DigestBytes)
            .Where(digest => digest.Length == DigestBytes)
            .Select(digest => new PushDigest(BinaryPrimitives.ReadUInt128LittleEndian(digest)));
        // Whoever pushes the same bytes several times at once means several pushes: these are stored again.
        foreach (var same in digests.GroupBy(digest => digest))
            if (same.Count() == 1) _digests.Add(same.Key);
    }

    /// <summary>For the digests of pushes: that of the process before, while one of its senders may come
    /// back.</summary>
    public byte[] Key { get; } = RandomNumberGenerator.GetBytes(PushDigest.KeyBytes);

    /// <returns>Whether this push is such a repetition. Each is taken once.</returns>
    public bool Take(PushDigest digest)
    {
        lock (_gate)
        {
            if (_digests.Count > 0 && _time.GetElapsedTime(_since) > AgeMax) _digests.Clear();
            return _digests.Remove(digest);
        }
    }

    /// <summary>Makes the context of a push's position.</summary>
    /// <param name="offset">Of the position.</param>
    /// <param name="pushes">Those without an answer, in their order.</param>
    public string Write(long offset, IEnumerable<PushDigest> pushes)
    {
        var last = pushes.TakeLast(CountMax).ToArray();
        var bytes = new byte[PushDigest.KeyBytes + last.Length * DigestBytes];
        Key.CopyTo(bytes, 0);
        for (var i = 0; i < last.Length; i++)
        {
            BinaryPrimitives.WriteUInt128LittleEndian(
                bytes.AsSpan(PushDigest.KeyBytes + i * DigestBytes), last[i].Value);
        }

        return $"{TextOf(offset)} {Convert.ToBase64String(bytes)}";
    }

    private static string TextOf(long offset) => offset.ToString(CultureInfo.InvariantCulture);
}
