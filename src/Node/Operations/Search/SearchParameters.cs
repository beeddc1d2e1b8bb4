using System.Globalization;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Operations.Search;

/// <summary>Reads the parameters of a search.</summary>
/// <remarks>A mistake is an <see cref="InvalidDataException"/>, whose message is for who asked.</remarks>
internal sealed class SearchParameters(IQueryCollection query, DateTimeOffset now)
{
    /// <summary>Nanoseconds since the epoch end in the year 2262.</summary>
    private static readonly DateTimeOffset TimeMax = new(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public long Now => UnixNanoseconds.Of(now);

    public string this[string name] => query[name].ToString();

    /// <summary>Which lines, without how many.</summary>
    public SearchLines ReadOrder()
    {
        var order = new SearchLines
        {
            Filter = this["filter"], Tenant = this["tenant"], From = ReadTime("since") ?? 0,
            To = ReadTime("until") ?? long.MaxValue,
        };
        try
        {
            _ = LogFilter.Parse(order.Filter);
        }
        catch (LogQlException malformed)
        {
            throw new InvalidDataException($"filter: {malformed.Message}");
        }

        return order.From <= order.To ? order : throw new InvalidDataException("since lies behind until: swap them");
    }

    /// <returns>Nanoseconds since the epoch; null when it is not given.</returns>
    public long? ReadTime(string name)
    {
        const int digitsOfSeconds = 10;
        var text = this[name];
        if (text.Length == 0) return null;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            if (text.Length > digitsOfSeconds) return Math.Min(number, UnixNanoseconds.Of(TimeMax));
        }
        else if (LogQlQuantity.TryDuration(text, out var ago)) return Math.Max(0, Now - UnixNanoseconds.Of(ago));
        else if (DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at))
            return at < DateTimeOffset.UnixEpoch ? 0 : UnixNanoseconds.Of(at < TimeMax ? at : TimeMax);

        throw new InvalidDataException(
            $"{name}={text} is neither a duration such as 15m or 2d nor a time such as 2026-01-31T08:00:00Z");
    }

    public int ReadNumber(string name, int standard, int most) => this[name] switch
    {
        "" => standard,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number > 0 && number <= most => number,
        var text => throw new InvalidDataException($"{name}={text}: give a whole number from 1 to {most}"),
    };

    public bool ReadIsForward() => this["direction"] switch
    {
        "" or "backward" => false,
        "forward" => true,
        var text => throw new InvalidDataException($"direction={text}: give forward or backward"),
    };

    /// <summary>The nodes that are meant. One that is gone counts, unless another one has its name now.</summary>
    public IReadOnlyList<Member> ReadNodes(Members members)
    {
        var (all, names, wanted) = (members.All, members.Names, this["node"]);
        var living = all.Where(one => one.IsLive).Select(one => one.State.Name).ToHashSet(StringComparer.Ordinal);
        Member[] meant =
        [
            .. all.Where(one => (one.IsLive || !living.Contains(one.State.Name))
                && (wanted.Length == 0 || wanted == one.Id || wanted == one.State.Name || wanted == names.Of(one.Id))),
        ];
        return meant.Length > 0 || wanted.Length == 0
            ? meant : throw new InvalidDataException($"no node {wanted} is known: `weir nodes` lists all");
    }
}
