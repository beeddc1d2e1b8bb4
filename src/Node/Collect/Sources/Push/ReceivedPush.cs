using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Identifies a push by its body, tenant, route and content type.</summary>
internal readonly record struct PushDigest(UInt128 Value)
{
    public const int KeyBytes = 16;

    private const int TagBytes = 16;

    /// <param name="key">A secret random key, so that a sender cannot forge a collision with another push.</param>
    public static PushDigest Of(
        ReadOnlySpan<byte> key, string tenant, string route, string contentType, ReadOnlySpan<byte> body)
    {
        // Use the authentication tag of AES-GCM as a keyed hash, because it takes a fifth of the time of SHA-256. A
        // fixed nonce is enough, since senders never see the tags.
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
    /// <summary>Nothing has entered the pipeline yet, so the push can be withdrawn.</summary>
    Queued,

    /// <summary>At least part of the push has entered the pipeline.</summary>
    HandedOver,

    Durable,

    /// <summary>The push was abandoned, and its sender has to retry.</summary>
    Lost,
}

/// <summary>The streams of a push whose labels cannot be parsed. The sender gets the error once the other streams are
/// durable.</summary>
/// <param name="reason">The error message for the first such stream.</param>
internal sealed class RefusedStreams(string reason)
{
    public string Reason => reason;

    public int Lines { get; set; }
}

/// <summary>One push on its way to the spool.</summary>
/// <param name="share">The push's share of the memory budget, held until the pipeline has accepted its lines.</param>
/// <param name="lines">The number of entries or samples in the push.</param>
/// <param name="unwanted">The number of entries that relabeling rules dropped.</param>
internal sealed class ReceivedPush(
    PushDigest digest, IReadOnlyList<IBatch> batches, PushShare share, int lines, int unwanted)
{
    private readonly TaskCompletionSource<bool> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _taken;
    private LogBatch? _rest; // the rest of a batch that is sent in parts

    /// <summary>Creates a completed push, for the retry of one that was stored before the node started.</summary>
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

    /// <summary>Whether the push has exemplars, which are not counted as samples. Prometheus sends them in series of
    /// their own, so a push can have nothing else.</summary>
    public bool HasExemplars { get; init; }

    /// <summary>Whether the push has nothing for the pipeline.</summary>
    public bool IsEmpty => lines == 0 && !HasExemplars;

    /// <summary>The rejected streams, or null if all were accepted.</summary>
    public RefusedStreams? Refused { get; init; }

    /// <summary>Splits the push's only batch, if that is an OTLP request which components will parse.</summary>
    public ExportSplitter? Parts { get; init; }

    /// <summary>The push's state. Accessed only under the lock of <see cref="PushIntake"/>.</summary>
    public PushState State { get; set; }

    /// <summary>The sequence number of the push's last batch. The push is durable once the source's committed position
    /// has reached it.</summary>
    public long Sequence { get; set; }

    /// <summary>When the push entered the pipeline, as a <see cref="TimeProvider"/> timestamp.</summary>
    public long HandedOverAt { get; set; }

    /// <summary>Whether <see cref="TakeBatch"/> has more to return.</summary>
    public bool HasRest => _rest is not null || _taken < batches.Count;

    /// <summary>When the sender was told to retry, as a <see cref="TimeProvider"/> timestamp.</summary>
    public long PutOffAt { get; set; }

    /// <summary>Completes with true once the push is durable, or with false if it was abandoned.</summary>
    public Task<bool> Outcome => _outcome.Task;

    public void Complete() => _outcome.TrySetResult(State == PushState.Durable);

    /// <summary>Takes the next batch, or as many of its lines as may be sent now. The caller owns it.</summary>
    public IBatch TakeBatch(int linesMax)
    {
        if (Parts is not null) return TakePart(Parts);
        var batch = _rest ?? batches[_taken++];
        _rest = null;
        if (batch.Count <= linesMax) return batch;
        _rest = batch is PackedLines packed ? packed.Unpack() : (LogBatch)batch;
        return _rest.TakeFirst(linesMax);
    }

    public void DisposeRest()
    {
        _rest?.Dispose();
        _rest = null;
        while (HasRest) batches[_taken++].Dispose();
    }

    private TelemetryBatch TakePart(ExportSplitter parts)
    {
        var part = parts.Take();
        if (parts.HasRest) return part;
        var whole = batches[_taken++];
        if (!ReferenceEquals(part, whole)) whole.Dispose();
        return part;
    }
}
