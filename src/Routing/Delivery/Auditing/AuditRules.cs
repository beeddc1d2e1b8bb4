namespace Weir.Routing.Delivery.Auditing;

internal enum HourOutcome : byte
{
    /// <summary>The endpoint has exactly the lines that were compared.</summary>
    Equal,

    Shortfall,

    /// <summary>The endpoint has more lines than were sent, which can hide a loss.</summary>
    Surplus,

    /// <summary>The endpoint has enough lines, but with other timestamps or additional labels.</summary>
    Altered,

    /// <summary>The counted lines cannot be distinguished from lines that were read later.</summary>
    Open,
}

/// <param name="Lines">The number of lines that are equal, missing, surplus or altered, depending on the
/// outcome.</param>
internal readonly record struct HourVerdict(HourOutcome Outcome, long Lines)
{
    /// <summary>Proven duplicates: the endpoint counted more lines than it returned afterwards.</summary>
    public long Doubled { get; init; }

    /// <summary>The endpoint's count exceeds the lines that were read just before. The extra lines are duplicates, or
    /// have just arrived.</summary>
    public bool MayBeDoubled { get; init; }

    /// <summary>The timestamps of some lines were not compared.</summary>
    public bool IsCountOnly { get; init; }
}

/// <summary>Compares the sent and the stored lines of one stream and hour. The hour passes only if they are equal.
/// Having more lines than were sent is no pass, because the extra lines could hide a loss. Pure.</summary>
/// <seealso href="docs/reference/ledger.md"/>
internal static class AuditRules
{
    public static HourVerdict Judge(SentHour sent, HourObservation observed)
    {
        var doubled = CountDuplicates(observed);
        if (observed.Stored is not { } stored)
            return CompareCount(sent, observed.Counted, observed.Growth) with { Doubled = doubled, IsCountOnly = true };

        var verdict = CompareLines(sent, stored, observed.Growth);
        var mayBeDoubled = doubled == 0 && observed.Recount?.Lines > stored.Shown;
        if (mayBeDoubled && verdict.Outcome == HourOutcome.Equal) verdict = new(HourOutcome.Open, 0);
        return verdict with { Doubled = doubled, MayBeDoubled = mayBeDoubled, IsCountOnly = stored.IsCountOnly };
    }

    /// <summary>Counts the proven duplicates. Loki's count queries include duplicates, but its log queries return each
    /// line once. Lines keep arriving, so only a count from before the lines were read is proof.</summary>
    private static long CountDuplicates(HourObservation? observed)
    {
        if (observed is null) return 0;
        if (observed.Stored is not { } stored) return CountDuplicates(observed.Earlier);

        var inHour = observed.GrowthAtCount.Lines == 0 ? observed.Counted - stored.ShownInAll : 0;
        var earlier = observed.Earlier?.Recount;
        var inFirstLines = earlier?.Until == stored.ShownUntil ? earlier.Lines - stored.Shown : 0;
        return Math.Max(0, Math.Max(inHour, inFirstLines));
    }

    private static HourVerdict CompareLines(SentHour sent, StoredHour stored, Growth growth)
    {
        var lines = sent.All.Lines;
        if (stored.All.Lines == 0 && stored.Others >= lines) return new(HourOutcome.Altered, lines);
        if (growth.Lines == 0) return Compare(sent.All, stored.All, later: 0);

        var unexplained = Math.Max(
            stored.All.Lines - lines - growth.Lines, stored.Window.Lines - lines - growth.InWindow);
        if (stored.First == sent.All)
            return unexplained > 0 ? new(HourOutcome.Surplus, unexplained) : new(HourOutcome.Equal, lines);

        var verdict = Compare(sent.All, stored.Window, growth.InWindow);
        if (verdict.Outcome is HourOutcome.Open or HourOutcome.Altered && sent.Head is not null)
        {
            var head = Compare(sent.Head.Value, stored.Head, growth.InHead);
            if (verdict.Outcome == HourOutcome.Open || head.Outcome == HourOutcome.Shortfall) verdict = head;
        }

        if (verdict.Outcome == HourOutcome.Shortfall)
        {
            // This may not be a loss: a relay that assigns new timestamps moves the newest lines past the compared time
            // range.
            var mayBeMoved = !stored.HasNewest && stored.All.Lines >= lines;
            return mayBeMoved ? new(HourOutcome.Altered, lines) : verdict;
        }

        return unexplained > 0 ? new(HourOutcome.Surplus, unexplained) : verdict;
    }

    private static HourVerdict CompareCount(SentHour sent, long stored, Growth growth)
    {
        var verdict = Compare(sent.All, sent.All with { Lines = stored }, growth.Lines);
        return verdict.Outcome == HourOutcome.Equal && growth.Lines > 0 ? new(HourOutcome.Open, 0) : verdict;
    }

    /// <param name="later">The most lines in <paramref name="stored"/> that may have been sent after
    /// <paramref name="sent"/> was counted.</param>
    private static HourVerdict Compare(LineSum sent, LineSum stored, long later)
    {
        var surplus = stored.Lines - sent.Lines;
        if (stored == sent) return new(HourOutcome.Equal, sent.Lines);
        if (surplus < 0) return new(HourOutcome.Shortfall, -surplus);
        if (surplus == 0) return new(HourOutcome.Altered, sent.Lines);
        return surplus > later ? new(HourOutcome.Surplus, surplus - later) : new(HourOutcome.Open, 0);
    }
}
