using Weir.Node.Operate.Requests;

namespace Weir.Node.Operate.Search;

/// <summary>Prints matching lines or entries with their context, like <c>grep -C</c>. No line is printed
/// twice.</summary>
internal sealed class ContextPrinter(AdminClient client, LinePrinter printer, int around)
{
    /// <param name="matches">The matches, oldest first. Each is a single line, or the lines of an entry.</param>
    /// <returns>Messages about the nodes that were not fully searched.</returns>
    public async Task<List<string>> PrintAsync(List<List<LineAnswer>> matches, CancellationToken cancel)
    {
        var reader = new ContextReader(client, around, printer.ReadsEntries);
        var printed = new HashSet<(string, string, string, string)>();
        var byKey = matches.ToLookup(ContextReader.KeyOf);
        foreach (var group in await reader.ReadAsync(matches, cancel))
        {
            if (printed.Count > 0 && !printed.Contains(ContextReader.KeyOf(group[0]))) printer.PrintGap();
            foreach (var entry in group.Where(entry => printed.Add(ContextReader.KeyOf(entry))))
            {
                var matched = byKey[ContextReader.KeyOf(entry)].FirstOrDefault();
                var shown = printer.ReadsEntries ? matched ?? entry : entry;
                foreach (var line in shown) printer.Print(line, isNearby: matched is null);
            }
        }

        return reader.Missing;
    }
}
