using System.Buffers;
using System.Globalization;
using System.Text;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Batches;

namespace Weir.Node.Operate.Search;

/// <summary>Fetches the context of matching lines or entries. One request covers all matches of a source that are close
/// together, because a search costs as much as hundreds of lines.</summary>
/// <param name="around">The number of entries on each side of a match.</param>
internal sealed class ContextReader(AdminClient client, int around, bool readsEntries)
{
    /// <summary>The number of requests that are sent without a delay. A node's rate limit allows a burst of 200, and
    /// then 50 per second.</summary>
    private const int UnpacedMax = 150;

    /// <summary>Matches with more lines between them are cheaper to fetch one by one.</summary>
    private const int LinesPerMatchMax = 200;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(25);

    private readonly Dictionary<List<LineAnswer>, List<List<LineAnswer>>> _contexts = [];
    private int _requests;

    /// <summary>Messages about the nodes that were not fully searched.</summary>
    public List<string> Missing { get; } = [];

    public static (string, string, string, string) KeyOf(List<LineAnswer> entry) =>
        (entry[0].Timestamp, entry[0].Node, entry[0].Service, entry[0].Line);

    /// <param name="matches">The matches, oldest first. Each is a single line, or the lines of an entry.</param>
    /// <returns>For each match, the entries around it, including itself.</returns>
    public async Task<List<List<List<LineAnswer>>>> ReadAsync(List<List<LineAnswer>> matches, CancellationToken cancel)
    {
        foreach (var source in matches.GroupBy(match => (match[0].Node, match[0].Tenant, FormatStream(match[0]))))
            await ReadSourceAsync([.. source], cancel);
        return matches.ConvertAll(match => _contexts[match]);
    }

    private async Task ReadSourceAsync(List<List<LineAnswer>> matches, CancellationToken cancel)
    {
        // After a range that has served only one match, ever more of the next matches are fetched alone.
        var aloneUntil = 0;
        var aloneCount = 1;
        for (var next = 0; next < matches.Count;)
        {
            var wanted = next < aloneUntil ? matches.GetRange(next, 1) : matches[next..];
            var served = await ReadRangeAsync(wanted, cancel);
            next += served;
            if (wanted.Count == 1) continue;
            aloneCount = served > 1 ? 1 : 2 * aloneCount;
            if (served <= 1) aloneUntil = next + aloneCount;
        }
    }

    /// <returns>How many of the first matches have got their whole context. A single match always has.</returns>
    private async Task<int> ReadRangeAsync(List<List<LineAnswer>> matches, CancellationToken cancel)
    {
        if (++_requests > UnpacedMax) await Task.Delay(Pace, TimeProvider.System, cancel);
        var answer = await client.GetAsync<LinesAnswer>(PathOf(matches), cancel);
        Missing.AddRange(answer.Searched.Missing);
        var entries = answer.GroupEntries();
        var places = new Dictionary<(string, string, string, string), int>();
        foreach (var (place, entry) in entries.Index()) places.TryAdd(KeyOf(entry), place);
        var isCut = answer.LastMatch is not null && matches.Count > 1;
        foreach (var (served, match) in matches.Index())
        {
            var isFound = places.TryGetValue(KeyOf(match), out var at);
            // The match is missing if a stage changed its text, or if the node no longer has it.
            if (!isFound) at = CountEarlier(entries, match[0].ReadTime());
            var after = isFound ? at + 1 : at;
            if (isCut && after + around > entries.Count) return served;
            _contexts[match] =
            [
                .. entries[Math.Max(0, at - around)..at], isFound ? entries[at] : match,
                .. entries[after..Math.Min(entries.Count, after + around)],
            ];
        }

        return matches.Count;
    }

    private static int CountEarlier(List<List<LineAnswer>> entries, long time)
    {
        var low = 0;
        var high = entries.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (entries[middle][0].ReadTime() < time) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    private static string FormatStream(LineAnswer line)
    {
        var stream = new ArrayBufferWriter<byte>();
        LabelText.Write([.. line.Labels.Select(label => new Label(label.Key, label.Value))], stream);
        return Encoding.UTF8.GetString(stream.WrittenSpan);
    }

    private string PathOf(List<List<LineAnswer>> matches)
    {
        var first = matches[0][0];
        var isRange = matches.Count > 1;
        var limit = (int)Math.Min((long)matches.Count * (LinesPerMatchMax + 2 * around), SearchLimits.LinesMax);
        return $"{SearchRoutes.Path}/context" + QueryString.Create(new Dictionary<string, string?>
        {
            ["stream"] = FormatStream(first), ["at"] = first.Timestamp.PadLeft(19, '0'),
            ["through"] = isRange ? matches[^1][0].Timestamp.PadLeft(19, '0') : null,
            ["limit"] = isRange ? limit.ToString(CultureInfo.InvariantCulture) : null,
            ["node"] = first.Node, ["tenant"] = first.Tenant, ["lines"] = Readable.Count(around),
            ["entries"] = readsEntries ? "true" : null,
        }.Where(parameter => parameter.Value is not null));
    }
}
