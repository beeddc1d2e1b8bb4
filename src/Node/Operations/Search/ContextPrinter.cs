using System.Buffers;
using System.Text;
using Weir.Node.Operations.Requests;
using Weir.Node.Terminal;
using Weir.Protocol.Batches;

namespace Weir.Node.Operations.Search;

/// <summary>Prints lines with those around them, as <c>grep -C</c> does: each line once.</summary>
internal sealed class ContextPrinter(AdminClient client, LinePrinter printer, int around)
{
    /// <summary>A node takes 200 requests at once, and then 50 a second.</summary>
    private const int UnpacedMax = 100;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(25);

    /// <param name="matches">Newest first.</param>
    /// <returns>What was not searched.</returns>
    public async Task<List<string>> PrintAsync(IReadOnlyList<LineAnswer> matches, CancellationToken cancel)
    {
        var (missing, printed) = (new List<string>(), new HashSet<(string, string, string, string)>());
        var byKey = matches.Select(KeyOf).ToHashSet();
        foreach (var (index, match) in matches.Reverse().Index())
        {
            if (index >= UnpacedMax) await Task.Delay(Pace, TimeProvider.System, cancel);
            var answer = await client.GetAsync<LinesAnswer>(PathOf(match), cancel);
            missing.AddRange(answer.Searched.Missing);
            var lines = answer.Lines.ToList();
            var at = lines.FindIndex(line => KeyOf(line) == KeyOf(match));
            // A stage has changed its text, or it has left the node meanwhile.
            if (at < 0) lines.Insert(at = lines.Count(line => line.ReadTime() < match.ReadTime()), match);
            var group = lines[Math.Max(0, at - around)..Math.Min(lines.Count, at + around + 1)];
            if (printed.Count > 0 && !printed.Contains(KeyOf(group[0]))) printer.PrintGap();
            foreach (var line in group.Where(line => printed.Add(KeyOf(line))))
                printer.Print(line with { IsContext = !byKey.Contains(KeyOf(line)) });
        }

        return missing;
    }

    private static (string, string, string, string) KeyOf(LineAnswer line) =>
        (line.Timestamp, line.Node, line.Service, line.Line);

    private string PathOf(LineAnswer line)
    {
        var stream = new ArrayBufferWriter<byte>();
        LabelText.Write([.. line.Labels.Select(label => new Label(label.Key, label.Value))], stream);
        return $"{SearchRoutes.Path}/context" + QueryString.Create(new Dictionary<string, string?>
        {
            ["stream"] = Encoding.UTF8.GetString(stream.WrittenSpan), ["at"] = line.Timestamp.PadLeft(19, '0'),
            ["node"] = line.Node, ["tenant"] = line.Tenant, ["lines"] = Readable.Count(around),
        });
    }
}
