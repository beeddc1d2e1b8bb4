using Weir.Protocol.Time;

namespace Weir.Node.Docker;

/// <summary>A time range of a log in which lines may be missing. Times are Unix nanoseconds.</summary>
/// <param name="From">The last line that was read.</param>
/// <param name="To">The first line that the log has after it, or when the log was gone.</param>
/// <param name="IsLoss">There is evidence that the log had lines in this range.</param>
internal sealed record LogGap(long From, long To, bool IsLoss);

/// <summary>How one connection treats gaps.</summary>
/// <param name="CanSkipFiles">The server rotates this log.</param>
/// <param name="TryAccept">Called if the log does not have the position any more. False ends the connection before its
/// first line.</param>
internal sealed record GapRule(bool CanSkipFiles, Func<LogGap, bool> TryAccept);

/// <summary>Finds the lines that a server leaves out without saying so. For the loop of one reader only.</summary>
/// <remarks>
/// A connection begins with lines that were read before. If it does not, the position was rotated away.
/// <para>A server that follows a log finishes its open file, and then opens the newest one. So a reader that has waited
/// for its pipeline can miss whole files, which shows only as a jump in the timestamps. A new connection reads
/// them.</para>
/// </remarks>
internal sealed class GapGuard(LogContext context, ContainerProgress progress)
{
    /// <summary>A shorter pause between two lines is too short for a file to fill.</summary>
    private const long JumpMin = UnixNanoseconds.PerSecond;

    /// <summary>A reader that has waited less in total, or is less behind, keeps up with rotations.</summary>
    private static readonly TimeSpan DelayMin = TimeSpan.FromSeconds(5);

    private readonly LogProbe _probe = new(context, progress.Id);
    private GapRule _rule = new(false, _ => true);
    private bool _isTerminal;
    private long _awaitedPosition;
    private long _openedAt;
    private long _jumpsAfter;
    private long _jumpsUntil;
    private TimeSpan _waited;

    /// <summary>The gap before the next line; null if there is none, or it was accepted.</summary>
    public LogGap? Found { get; private set; }

    /// <summary>False for a connection that has found its position and keeps up, so that its lines cost
    /// nothing.</summary>
    public bool IsWatching => _awaitedPosition > 0 || _jumpsUntil > 0;

    /// <param name="openedAt">On the server's clock.</param>
    public void Begin(ContainerPlace place, bool isTerminal, GapRule rule, long openedAt)
    {
        _rule = rule;
        _isTerminal = isTerminal;
        _awaitedPosition = place.IsAtLine ? place.Latest : 0;
        _openedAt = openedAt;
        _jumpsAfter = openedAt - JumpMin; // the server has opened all files that existed before
        _jumpsUntil = 0;
        _waited = TimeSpan.Zero;
        Found = null;
    }

    /// <summary>The pipeline has accepted a batch.</summary>
    /// <param name="now">On the server's clock.</param>
    public void NoteSent(TimeSpan waited, long last, long now)
    {
        _waited += waited;
        if (_rule.CanSkipFiles && _waited >= DelayMin && now - last >= UnixNanoseconds.Of(DelayMin)) _jumpsUntil = now;
        else if (last >= _jumpsUntil) _jumpsUntil = 0;
    }

    /// <param name="last">The timestamp of the last line.</param>
    /// <param name="next">That of the next line; 0 if it is unknown.</param>
    public bool FindGap(long last, long next)
    {
        if (next == 0) return false;
        if (_awaitedPosition == 0)
        {
            if (next > _jumpsAfter && next <= _jumpsUntil && next - last > JumpMin) Found = new(last, next, false);
        }
        // A log that was empty when it was opened is no evidence: it was truncated, or rotated after its last line.
        else if (next > _awaitedPosition) Found = new(_awaitedPosition, next, IsLoss: next <= _openedAt);
        else _awaitedPosition = 0;
        return Found is not null;
    }

    /// <summary>Decides about <see cref="Found"/>.</summary>
    /// <returns>False if the connection has to end.</returns>
    public async Task<bool> TryPassAsync(CancellationToken cancel)
    {
        if (Found is not { } gap) return true;
        if (!(_awaitedPosition > 0 ? _rule.TryAccept(gap) : await TryPassJumpAsync(gap, cancel))) return false;
        _awaitedPosition = 0;
        Found = null;
        return true;
    }

    /// <summary>The connection is kept while it has lines that a new one would not get: the server holds deleted files
    /// open for it.</summary>
    private async Task<bool> TryPassJumpAsync(LogGap jump, CancellationToken cancel)
    {
        var first = 0L;
        try
        {
            first = await _probe.FindFirstAsync(jump.From, _isTerminal, cancel);
        }
        catch (IOException)
        {
            // The jump stays unexplained, as it does for a removed container.
        }

        if (first > 0 && first <= jump.To) return false;
        if (first == 0) context.Logs.ReportGap(progress.Id, jump);
        _jumpsAfter = first == 0 ? long.MaxValue : first - 1;
        return true;
    }
}
