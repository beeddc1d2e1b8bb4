namespace Weir.Node.Platform.Http.Server;

/// <summary>Bounds the memory of all pushes together: bodies as they come, what they unpack to, and lines that wait
/// for the pipeline.</summary>
/// <param name="bytesMax">A push that is alone may take more: its own size is bounded elsewhere.</param>
internal sealed class PushBudget(long bytesMax)
{
    private readonly Lock _gate = new();
    private long _bytes;

    public long Bytes
    {
        get
        {
            lock (_gate) return _bytes;
        }
    }

    /// <summary>The share of one push; it holds nothing yet.</summary>
    public PushShare Open() => new(this);

    /// <summary>Changes what a share holds.</summary>
    /// <returns>False, and nothing is changed: others hold too much.</returns>
    public bool TryChange(long before, long after)
    {
        lock (_gate)
        {
            var others = _bytes - before;
            if (after > before && others > 0 && others + after > bytesMax) return false;
            _bytes = others + after;
            return true;
        }
    }
}

/// <summary>What one push holds of a <see cref="PushBudget"/>. One owner at a time.</summary>
internal sealed class PushShare(PushBudget budget) : IDisposable
{
    private long _bytes;

    /// <summary>Of a push that needs no memory.</summary>
    public static PushShare None => new(new PushBudget(0));

    /// <summary>Grows or shrinks it to this.</summary>
    /// <exception cref="PushesBusyException">Other pushes hold too much.</exception>
    public void Hold(long bytes)
    {
        if (!budget.TryChange(_bytes, bytes)) throw new PushesBusyException();
        _bytes = bytes;
    }

    public void Dispose()
    {
        budget.TryChange(_bytes, 0);
        _bytes = 0;
    }
}

/// <summary>Too much is being pushed at once: the sender is to push again.</summary>
internal sealed class PushesBusyException() : Exception("too many bytes are being pushed at once");
