namespace Weir.Node.Operate.Requests;

/// <summary>The whole hours that the ledger or an audit covers.</summary>
/// <param name="Since">The start of the first hour.</param>
/// <param name="Until">The end of the last hour. Null if the period is open, and so includes the current hour.</param>
internal sealed record HourPeriod(DateTimeOffset Since, DateTimeOffset? Until = null)
{
    /// <summary>The first hour, counted from the Unix epoch.</summary>
    public int FirstHour => (int)(Since - DateTimeOffset.UnixEpoch).TotalHours;

    /// <summary>Reads <c>since</c> and <c>until</c>, and widens them to whole hours.</summary>
    /// <exception cref="InvalidDataException">A parameter is invalid.</exception>
    public static HourPeriod Read(IQueryCollection query, DateTimeOffset now)
    {
        var sinceText = query["since"].ToString();
        var untilText = query["until"].ToString();
        if (!SinceParameter.TryRead(sinceText, now, out var since)) throw Reject("since", sinceText);
        if (untilText.Length == 0) return new HourPeriod(since);
        if (!SinceParameter.TryParse(untilText, now, out var until)) throw Reject("until", untilText);
        if (until <= since)
            throw new InvalidDataException("since must be earlier than until; its default is 24h before now");
        if (until > SinceParameter.HourOf(now)) return new HourPeriod(since);
        var hour = SinceParameter.HourOf(until);
        return new HourPeriod(since, hour == until ? hour : hour.AddHours(1));
    }

    /// <summary>Whether the period has ended by this time.</summary>
    public bool EndsBy(DateTimeOffset? time) => Until <= time;

    /// <param name="hour">Counted from the Unix epoch.</param>
    public bool EndsBy(int hour) => EndsBy(DateTimeOffset.UnixEpoch.AddHours(hour));

    private static InvalidDataException Reject(string name, string text) =>
        new($"{name}={text} is neither a duration such as 24h nor a time such as 2026-01-31T08:00:00Z");
}
