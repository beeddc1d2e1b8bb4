using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.Search;

/// <summary>Prints each search result on one line: time, node, service, a mark if it is undelivered, and the
/// text.</summary>
/// <remarks>A terminal also gets the scope, the replica, the unit, file or container, and the text without ANSI
/// sequences.</remarks>
/// <param name="zone">The time zone for timestamps. Null for UTC.</param>
internal sealed class LinePrinter(AdminClient client, bool isJson, TimeZoneInfo? zone)
{
    private const string Indent = "    ";

    private readonly ServiceNames _names = new();
    private LineAnswer? _last;

    /// <summary>The later lines of an entry are printed below its first, indented and without time and origin.
    /// </summary>
    public bool ReadsEntries { get; init; }

    /// <summary>Finds the service names that occur in several Compose projects or namespaces, so that even their first
    /// lines are printed as SCOPE/NAME.</summary>
    public async Task LearnNamesAsync(IReadOnlyList<LineAnswer> lines, CancellationToken cancel)
    {
        if (isJson || client.Screen.Width is null) return;
        var scoped = lines.Where(line => line.Scope is not null).ToList();
        foreach (var line in scoped) _names.Add(line.DisplayName!, line.Scope);
        if (scoped.Count > 0) await _names.AddListedAsync(client, cancel);
    }

    /// <param name="isNearby">Whether the line is printed only because of <c>--context</c>.</param>
    public void Print(LineAnswer line, bool isNearby = false)
    {
        if (isJson)
        {
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JsonText.Encoder }))
                JsonText.Write(json, isNearby ? line with { IsContext = true } : line);
            client.Output.WriteLine(Encoding.UTF8.GetString(buffer.WrittenSpan));
            return;
        }

        var screen = client.Screen;
        var isTerminal = screen.Width is not null;
        var text = isTerminal ? StripColours(line.Line) : line.Line;
        text = ReadsEntries
            ? string.Join($"\n{Indent}", text.TrimEnd('\n').Split('\n').Select(Readable.Line)) : Readable.Line(text);
        if (line.CutBytes > 0) text += $" [{line.CutBytes} more bytes]";
        var continues = line.SharesEntryWith(_last);
        _last = line;
        if (continues)
        {
            client.Output.WriteLine(Indent + text);
            return;
        }

        var time = TimeZoneInfo.ConvertTime(UnixNanoseconds.ToTime(line.ReadTime()), zone ?? TimeZoneInfo.Utc)
            .ToString($"yyyy-MM-dd'T'HH:mm:ss.fff{(zone is null ? "'Z'" : "zzz")}", CultureInfo.InvariantCulture);
        var origin = isTerminal ? NameOrigin(line) : line.Service;
        var tone = isNearby ? Tone.Plain : line.Level switch
        {
            "error" or "critical" or "fatal" => Tone.Bad,
            "warn" => Tone.Warning,
            _ => Tone.Heading,
        };
        client.Output.WriteLine(
            screen.Paint(Readable.Line($"{time} {line.NodeName} {origin}"), tone)
            + (line.State is "waiting" or "refused" ? screen.Paint($" [{line.State}]", Tone.Warning) : "")
            + $"{(isNearby ? '-' : ':')} {text}");
    }

    /// <summary>Prints the separator between two groups of lines, as grep does.</summary>
    public void PrintGap()
    {
        if (!isJson) client.Output.WriteLine("--");
    }

    /// <summary>Says which nodes were not searched.</summary>
    public void PrintNotes(SearchReach reach)
    {
        foreach (var missing in reach.Missing) Say($"the result is partial: {missing}");
        if (reach.IsHostAlone)
            Say("only this host was searched: for the fleet, use a token from `weir cluster token --operator`");
    }

    /// <summary>Prints why more lines may match than were returned, such as the limit or a missing history.</summary>
    public void PrintLimits(LinesAnswer answer, bool isForward)
    {
        var reach = answer.Searched;
        if (answer.HasMore)
        {
            var (end, option) = isForward ? ("oldest", "--since") : ("newest", "--until");
            var count = answer.GroupEntries().Count;
            var shown = count == 1 ? $"this is the {end} {(ReadsEntries ? "entry" : "line")}"
                : $"these are the {end} {count} {(ReadsEntries ? "entries" : "lines")}";
            Say($"{shown}: --limit and {option} show more");
        }

        if (isForward || !answer.HasMore)
            foreach (var history in reach.History ?? []) Say(history);
        var unstored = reach.Nodes - reach.Stores - reach.NodesWithoutSources;
        if (answer.Lines.Count == 0 && unstored > 0)
        {
            Say($"{unstored} of {reach.Nodes} nodes keep no copy of delivered lines. "
                + $"To keep one, start them with {OwnPod.StoreCopySetting}.");
        }
    }

    public void Say(string note) => client.Errors.WriteLine(Readable.Line($"weir: {note}"));

    private string NameOrigin(LineAnswer line)
    {
        var name = line.DisplayName!;
        var scope = line.Scope;
        _names.Add(name, scope);
        var service = _names.Format(name, scope);
        // Append the last part of the pod's name, which tells the replicas of a workload apart.
        var pod = line.Pod;
        if (pod is not null && pod != name) service += $" {pod[(pod.LastIndexOf('-') + 1)..]}";
        return string.IsNullOrEmpty(line.Source) || line.Source == name ? service : $"{service} {line.Source}";
    }

    private static string StripColours(string line)
    {
        using var plain = PlainText.StripColours(Encoding.UTF8.GetBytes(line));
        return Encoding.UTF8.GetString(plain.Bytes);
    }
}
