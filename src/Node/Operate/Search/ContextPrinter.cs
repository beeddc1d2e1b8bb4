using System.Buffers;
using System.Text;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Batches;

namespace Weir.Node.Operate.Search;

/// <summary>Prints matching lines or entries with their context, like <c>grep -C</c>. No line is printed
/// twice.</summary>
internal sealed class ContextPrinter(AdminClient client, LinePrinter printer, int around)
{
    /// <summary>The number of requests that are sent without a delay. A node's rate limit allows a burst of 200, and
    /// then 50 per second.</summary>
    private const int UnpacedMax = 100;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(25);

    /// <param name="matches">The matches, oldest first. Each is a single line, or the lines of an entry.</param>
    /// <returns>Messages about the nodes that were not fully searched.</returns>
    public async Task<List<string>> PrintAsync(List<List<LineAnswer>> matches, CancellationToken cancel)
    {
        var (missing, printed) = (new List<string>(), new HashSet<(string, string, string, string)>());
        var byKey = matches.ToLookup(KeyOf);
        foreach (var (index, match) in matches.Index())
        {
            if (index >= UnpacedMax) await Task.Delay(Pace, TimeProvider.System, cancel);
            var answer = await client.GetAsync<LinesAnswer>(PathOf(match[0]), cancel);
            missing.AddRange(answer.Searched.Missing);
            var entries = answer.GroupEntries();
            var at = entries.FindIndex(entry => KeyOf(entry) == KeyOf(match));
            // The match is missing if a stage changed its text, or if the node no longer has it.
            if (at < 0) entries.Insert(at = entries.Count(entry => entry[0].ReadTime() < match[0].ReadTime()), match);
            var group = entries[Math.Max(0, at - around)..Math.Min(entries.Count, at + around + 1)];
            if (printed.Count > 0 && !printed.Contains(KeyOf(group[0]))) printer.PrintGap();
            foreach (var entry in group.Where(entry => printed.Add(KeyOf(entry))))
            {
                var matched = byKey[KeyOf(entry)].FirstOrDefault();
                var shown = printer.ReadsEntries ? matched ?? entry : entry;
                foreach (var line in shown) printer.Print(line, isNearby: matched is null);
            }
        }

        return missing;
    }

    private static (string, string, string, string) KeyOf(List<LineAnswer> entry) =>
        (entry[0].Timestamp, entry[0].Node, entry[0].Service, entry[0].Line);

    private string PathOf(LineAnswer line)
    {
        var stream = new ArrayBufferWriter<byte>();
        LabelText.Write([.. line.Labels.Select(label => new Label(label.Key, label.Value))], stream);
        return $"{SearchRoutes.Path}/context" + QueryString.Create(new Dictionary<string, string?>
        {
            ["stream"] = Encoding.UTF8.GetString(stream.WrittenSpan), ["at"] = line.Timestamp.PadLeft(19, '0'),
            ["node"] = line.Node, ["tenant"] = line.Tenant, ["lines"] = Readable.Count(around),
            ["entries"] = printer.ReadsEntries ? "true" : null,
        }.Where(parameter => parameter.Value is not null));
    }
}
