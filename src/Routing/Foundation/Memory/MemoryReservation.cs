namespace Weir.Routing.Foundation.Memory;

/// <summary>The memory that one reader or request holds of the <see cref="SourceMemory"/>. It has one owner at a time,
/// and can be used again after <see cref="Release"/>.</summary>
internal sealed class MemoryReservation(MemoryAccount account)
{
    // Optional reservations, which only make reading faster, may use 1/8 of the free memory. The rest is left for
    // required reads.
    private const int FreePerOptional = 8;

    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(1);

    private TaskCompletionSource? _granted;
    private (long Bytes, bool IsOptional) _wanted;
    private long _optionalSeen;

    public long Bytes { get; private set; }

    /// <summary>Grows or shrinks the reservation to this size.</summary>
    /// <param name="isOptional">The caller can do with less, at some cost in speed.</param>
    public bool TryResize(long bytes, bool isOptional = false)
    {
        lock (account.Budget.Gate)
        {
            if (bytes > Bytes && (account.Waiting.Count > 0 || !Fits(bytes, isOptional))) return false;
            Resize(bytes, isOptional);
            GrantWaiting();
            return true;
        }
    }

    /// <summary>Releases the reservation, and waits in line for a new one.</summary>
    /// <param name="isOptional">If true, the wait ends without a reservation when the component has got no optional
    /// reservation for a while (<see cref="MemoryAccount.IsStalled"/>).</param>
    /// <exception cref="OperationCanceledException">The wait was cancelled, and nothing is reserved.</exception>
    public async Task ReserveAsync(long bytes, bool isOptional, TimeProvider time, CancellationToken cancel)
    {
        Task granted;
        lock (account.Budget.Gate)
        {
            Release();
            if (TryResize(bytes, isOptional) || (isOptional && account.IsStalled)) return;
            (_granted, _wanted) = (new(TaskCreationOptions.RunContinuationsAsynchronously), (bytes, isOptional));
            (granted, _optionalSeen) = (_granted.Task, account.OptionalCount);
            account.Waiting.AddLast(this);
            account.Budget.Waiting.Add(account);
        }

        await using var timer = isOptional
            ? time.CreateTimer(_ => EndWaitIfStalled(), null, StallTime, StallTime) : null;
        try
        {
            await granted.WaitAsync(cancel);
        }
        catch (OperationCanceledException)
        {
            Release();
            throw;
        }
    }

    /// <summary>Returns the memory to the budget, or ends the wait for it.</summary>
    public void Release()
    {
        lock (account.Budget.Gate)
        {
            if (_granted?.TrySetResult() is true) account.Waiting.Remove(this);
            else if (Bytes == 0) return;
            Resize(0);
            GrantWaiting();
        }
    }

    private void EndWaitIfStalled()
    {
        lock (account.Budget.Gate)
        {
            if (_granted!.Task.IsCompleted) return;
            account.IsStalled |= _optionalSeen == account.OptionalCount;
            _optionalSeen = account.OptionalCount;
            if (account.IsStalled) Release();
        }
    }

    private bool Fits(long bytes, bool isOptional)
    {
        var (others, free) = (account.Bytes - Bytes, account.Budget.BytesMax - (account.Budget.Bytes - Bytes + bytes));
        var bytesMax = isOptional ? free / FreePerOptional : Math.Max(free, account.Budget.GuaranteedBytes);
        return others == 0 || others + bytes <= bytesMax;
    }

    private void Resize(long bytes, bool isOptional = false)
    {
        if (isOptional && bytes > Bytes)
            (account.OptionalCount, account.IsStalled) = (account.OptionalCount + 1, false);
        account.Bytes += bytes - Bytes;
        account.Budget.Bytes += bytes - Bytes;
        Bytes = bytes;
    }

    private void GrantWaiting()
    {
        foreach (var one in account.Budget.Waiting)
        {
            while (one.Waiting.First?.Value is { } first && first.Fits(first._wanted.Bytes, first._wanted.IsOptional))
            {
                one.Waiting.RemoveFirst();
                first.Resize(first._wanted.Bytes, first._wanted.IsOptional);
                first._granted!.SetResult();
            }

            if (one.Waiting.Count == 0) account.Budget.Waiting.Remove(one);
        }
    }
}
