using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Pushes that were already in the spool at a crash, but not yet answered. Their senders will retry
/// them.</summary>
/// <remarks>They are stored in the position of the last push. Thread-safe.</remarks>
internal sealed class UnansweredPushes
{
    /// <summary>Maximum number of stored digests. Only the newest are kept.</summary>
    private const int CountMax = 256;

    private const int DigestBytes = 16;

    /// <summary>A sender that has not retried within this time is assumed to have given up.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly HashSet<PushDigest> _digests = [];
    private readonly TimeProvider _time;
    private readonly long _since;

    /// <param name="last">The last position of the previous process, or null if there is none.</param>
    public UnansweredPushes(SourcePosition? last, TimeProvider time)
    {
        (_time, _since) = (time, time.GetTimestamp());
        // The stored digests are valid only if the sequence number in the context equals the position's offset. A lower
        // offset means that some lines of the push were not in the spool yet, so its retry must be stored.
        if (last?.Context.Split(' ') is not [var number, var digestsText] || number != TextOf(last.Offset)) return;
        var bytes = new byte[digestsText.Length];
        if (!Convert.TryFromBase64String(digestsText, bytes, out var length) || length < PushDigest.KeyBytes) return;
        Key = bytes[..PushDigest.KeyBytes];
        var digests = bytes[PushDigest.KeyBytes..length].Chunk(DigestBytes)
            .Where(digest => digest.Length == DigestBytes)
            .Select(digest => new PushDigest(BinaryPrimitives.ReadUInt128LittleEndian(digest)));
        // Keep only digests that occur once. Concurrent pushes with equal bytes cannot be told apart, so their retries
        // are stored again.
        foreach (var same in digests.GroupBy(digest => digest))
            if (same.Count() == 1) _digests.Add(same.Key);
    }

    /// <summary>The key for push digests. It is inherited from the previous process if that left unanswered
    /// pushes.</summary>
    public byte[] Key { get; } = RandomNumberGenerator.GetBytes(PushDigest.KeyBytes);

    /// <returns>Whether the push is a retry of an unanswered one. Each digest matches only once.</returns>
    public bool Take(PushDigest digest)
    {
        lock (_gate)
        {
            if (_digests.Count > 0 && _time.GetElapsedTime(_since) > AgeMax) _digests.Clear();
            return _digests.Remove(digest);
        }
    }

    /// <summary>Encodes the offset, the digest key and the digests of the unanswered pushes as the text that is stored
    /// in <see cref="SourcePosition.Context"/>.</summary>
    /// <param name="offset">The offset of the position.</param>
    /// <param name="pushes">The digests of the unanswered pushes, oldest first.</param>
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
