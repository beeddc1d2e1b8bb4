using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Logging;
using Weir.Node.Terminal;
using Weir.Protocol.Time;

namespace Weir.Node.Operations.Search;

/// <summary>Prints found lines, a line each: time, node, service, what is not delivered yet, and the text.</summary>
internal sealed class LinePrinter(AdminClient client, bool isJson)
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
        var time = UnixNanoseconds.ToTime(line.ReadTime())
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        var tone = line.IsContext ? Tone.Plain : line.Level switch
        {
            "error" or "critical" or "fatal" => Tone.Bad,
            "warn" => Tone.Warning,
            _ => Tone.Heading,
        };
        client.Output.WriteLine(
            screen.Paint(Readable.Line($"{time} {line.NodeName} {line.Service}"), tone)
            + (line.State is "waiting" or "refused" ? screen.Paint($" [{line.State}]", Tone.Warning) : "")
            + $"{(line.IsContext ? '-' : ':')} {Readable.Line(line.Line)}"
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
            Say("only this host was searched: for the fleet, give the token of `weir cluster token --operator`");
        if (isFollowed) return;
        if (answer.HasMore) Say($"these are the newest {answer.Lines.Count} lines: --limit and --until show more");
        if (answer.Lines.Count == 0 && reach.Stores < reach.Nodes)
        {
            Say($"{reach.Nodes - reach.Stores} of {reach.Nodes} nodes keep no line after its delivery: "
                + "`weir run --store.copy 3d` does");
        }
    }

    private void Say(string note) => client.Errors.WriteLine(Readable.Line($"weir: {note}"));
}
