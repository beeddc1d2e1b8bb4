using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Batches;

namespace Weir.Node.Sources.Push;

/// <summary>Tells a push from others: the same bytes of the same tenant on the same route.</summary>
internal readonly record struct PushDigest(UInt128 Value)
{
    public const int KeyBytes = 16;

    private const int TagBytes = 16;

    /// <param name="key">Random: who does not know it cannot make a push that passes for another one.</param>
    public static PushDigest Of(
        ReadOnlySpan<byte> key, string tenant, string route, string contentType, ReadOnlySpan<byte> body)
    {
        // The tag of AES-GCM is a keyed hash that takes a fifth of the time of SHA-256. Nobody else sees tags, so one
        // nonce is enough.
        var head = Encoding.UTF8.GetBytes($"{tenant}\n{route}\n{contentType}");
        Span<byte> nonce = stackalloc byte[12];
        nonce.Clear();
        Span<byte> tag = stackalloc byte[TagBytes];
        using var cipher = new AesGcm(key, TagBytes);
        cipher.Encrypt(nonce, head, head, tag, body);
        return new PushDigest(BinaryPrimitives.ReadUInt128LittleEndian(tag));
    }
}

internal enum PushState : byte
{
    /// <summary>Nothing of it was handed over: it can be withdrawn.</summary>
    Queued,

    /// <summary>The pipeline has lines of it.</summary>
    HandedOver,

    Durable,

    /// <summary>Given up: its sender has to push it again.</summary>
    Lost,
}

/// <summary>The streams of a push whose labels cannot be parsed. Their sender is told when the others are
/// durable.</summary>
/// <param name="reason">That of the first.</param>
internal sealed class RefusedStreams(string reason)
{
    public string Reason => reason;

    public int Lines { get; set; }
}

/// <summary>One push on its way to the spool.</summary>
/// <param name="share">Held until the pipeline has its lines.</param>
/// <param name="lines">Entries or samples that it brings.</param>
/// <param name="unwanted">Entries that a rule drops.</param>
internal sealed class ReceivedPush(
    PushDigest digest, IReadOnlyList<IBatch> batches, PushShare share, int lines, int unwanted)
{
    private readonly TaskCompletionSource<bool> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _taken;
    private LogBatch? _rest; // of a batch that is taken in parts

    /// <summary>One that the spool has since before the node started.</summary>
    public static ReceivedPush Stored(PushDigest digest)
    {
        var push = new ReceivedPush(digest, [], PushShare.None, 0, 0) { State = PushState.Durable };
        push.Complete();
        return push;
    }

    public PushDigest Digest => digest;

    public IReadOnlyList<IBatch> Batches => batches;

    public PushShare Share => share;

    public int Lines => lines;

    public int Unwanted => unwanted;

    /// <summary>Null: all streams are taken.</summary>
    public RefusedStreams? Refused { get; init; }

    /// <summary>Under the intake's gate.</summary>
    public PushState State { get; set; }

    /// <summary>The position after its last batch.</summary>
    public long Sequence { get; set; }

    /// <summary>When the pipeline got its first lines, as a time stamp of the clock.</summary>
    public long HandedOverAt { get; set; }

    /// <summary>Not all of it has been taken.</summary>
    public bool HasRest => _rest is not null || _taken < batches.Count;

    /// <summary>When its sender was put off, as a time stamp of the clock.</summary>
    public long PutOffAt { get; set; }

    /// <summary>True once it is durable, false where it was given up.</summary>
    public Task<bool> Outcome => _outcome.Task;

    public void Complete() => _outcome.TrySetResult(State == PushState.Durable);

    /// <summary>Takes the next batch, or as many of its lines as may be sent now. The caller owns it.</summary>
    public IBatch TakeBatch(int linesMax)
    {
        var batch = _rest ?? batches[_taken++];
        _rest = null;
        if (batch.Count <= linesMax) return batch;
        _rest = batch is PackedLines packed ? packed.Unpack() : (LogBatch)batch;
        return _rest.TakeFirst(linesMax);
    }

    public void DisposeRest()
    {
        while (HasRest) TakeBatch(int.MaxValue).Dispose();
    }
}
