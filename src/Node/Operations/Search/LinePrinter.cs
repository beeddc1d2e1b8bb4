using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Logging;
using Weir.Node.Terminal;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Operations.Search;

/// <summary>Prints found lines, a line each: time, node, service, what is not delivered yet, and the text.</summary>
/// <remarks>A terminal also gets the file or container, and the text without ANSI sequences.</remarks>
/// <param name="zone">Null: UTC.</param>
internal sealed class LinePrinter(AdminClient client, bool isJson, TimeZoneInfo? zone)
{
    public void Print(LineAnswer line)
    {
        if (isJson)
        {
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JsonText.Encoder }))
                JsonText.Write(json, line);
            client.Output.WriteLine(Encoding.UTF8.GetString(buffer.WrittenSpan));
            return;
        }

        var screen = client.Screen;
        var time = TimeZoneInfo.ConvertTime(UnixNanoseconds.ToTime(line.ReadTime()), zone ?? TimeZoneInfo.Utc)
            .ToString($"yyyy-MM-dd'T'HH:mm:ss.fff{(zone is null ? "'Z'" : "zzz")}", CultureInfo.InvariantCulture);
        var isTerminal = screen.Width is not null;
        var source = isTerminal && line.Source is [_, ..] && line.Source != line.Service ? $" {line.Source}" : "";
        var tone = line.IsContext ? Tone.Plain : line.Level switch
        {
            "error" or "critical" or "fatal" => Tone.Bad,
            "warn" => Tone.Warning,
            _ => Tone.Heading,
        };
        client.Output.WriteLine(
            screen.Paint(Readable.Line($"{time} {line.NodeName} {line.Service}{source}"), tone)
            + (line.State is "waiting" or "refused" ? screen.Paint($" [{line.State}]", Tone.Warning) : "")
            + $"{(line.IsContext ? '-' : ':')} {Readable.Line(isTerminal ? StripColours(line.Line) : line.Line)}"
            + (line.CutBytes > 0 ? $" [{line.CutBytes} more bytes]" : ""));
    }

    /// <summary>Between two groups of lines, as grep has it.</summary>
    public void PrintGap()
    {
        if (!isJson) client.Output.WriteLine("--");
    }

    /// <summary>Says what the lines do not show.</summary>
    /// <param name="isFollowed">More lines come.</param>
    public void PrintNotes(LinesAnswer answer, bool isFollowed = false)
    {
        var reach = answer.Searched;
        foreach (var missing in reach.Missing) Say($"the result is partial: {missing}");
        if (reach.IsHostAlone)
            Say("only this host was searched: for the fleet, use a token from `weir cluster token --operator`");
        if (isFollowed) return;
        if (answer.HasMore) Say($"these are the newest {answer.Lines.Count} lines: --limit and --until show more");
        if (answer.Lines.Count == 0 && reach.Stores < reach.Nodes)
        {
            Say($"{reach.Nodes - reach.Stores} of {reach.Nodes} nodes keep no copy of delivered lines. "
                + "To keep one, start them with --store.copy 3d.");
        }
    }

    public void Say(string note) => client.Errors.WriteLine(Readable.Line($"weir: {note}"));

    private static string StripColours(string line)
    {
        using var plain = PlainText.StripColours(Encoding.UTF8.GetBytes(line));
        return Encoding.UTF8.GetString(plain.Bytes);
    }
}
