namespace Weir.Node.Collect.Sources;

/// <summary>A grace period after a stop, in which data that was already received can still reach the pipeline. Its
/// sender will not resend it.</summary>
internal sealed class HandOverTime : IDisposable
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _source = new();
    private readonly CancellationTokenRegistration _stop;

    /// <param name="cancel">Cancelled at the stop, which starts the grace period.</param>
    public HandOverTime(CancellationToken cancel) => _stop = cancel.UnsafeRegister(
        static state => ((CancellationTokenSource)state!).CancelAfter(Longest), _source);

    /// <summary>Cancelled when the grace period has ended.</summary>
    public CancellationToken Token => _source.Token;

    public void Dispose()
    {
        _stop.Dispose();
        _source.Dispose();
    }
}
