namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Looks for signs that the server has silently left out the rest of a damaged file, in one response.
/// </summary>
internal sealed class DamageWatch
{
    private long _end; // the log's last timestamp; 0 once the response has reached it
    private long _runStart;
    private bool _isBeforeRun;
    private bool _maySearch;

    /// <param name="runStart">When the container's latest run began, if a power cut may have ended the previous run.
    /// Otherwise 0.</param>
    public void Begin(LogOpening opening, LogTraits traits, long runStart)
    {
        _end = traits.AtDamage == DamageResponse.SkipFile ? opening.End : 0;
        // Damage in a rotated file needs its own search: the response skips to the next file and still reaches the last
        // line.
        _maySearch = _end > 0 && traits.Rotates;
        _runStart = _maySearch ? runStart : 0;
        _isBeforeRun = false;
    }

    public bool IsEndDue => _end > 0;

    /// <param name="position">The timestamp of the last line that was read before this response, or 0 if this response
    /// has repeated that line.</param>
    public LineDoubt Examine(long next, long position)
    {
        if (_end == 0) return LineDoubt.None;
        if (next > _end) return LineDoubt.EndMissing;
        if (_maySearch && (position > 0 || (_isBeforeRun && next >= _runStart))) return LineDoubt.MayBeDamaged;
        _isBeforeRun = next < _runStart;
        if (next == _end) _end = 0;
        return LineDoubt.None;
    }

    /// <summary>Clears a suspicion after a search has found no damage.</summary>
    public void Dismiss(LineDoubt doubt)
    {
        _maySearch = false;
        if (doubt == LineDoubt.EndMissing) _end = 0;
    }
}
