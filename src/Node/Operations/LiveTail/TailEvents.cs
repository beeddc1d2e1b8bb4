using System.Text.Json;
using Weir.Node.Operations.Requests;
using Weir.Node.Terminal;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operations.LiveTail;

/// <summary>Reads a tail for a command.</summary>
internal static class TailEvents
{
    /// <exception cref="AdminRefusalException">The node refused.</exception>
    public static Task<Stream> OpenAsync(
        AdminClient client, string filter, bool readsEntries, CancellationToken cancel) => client.OpenAsync(
        $"/api/v1/tail?selector={Uri.EscapeDataString(filter)}{(readsEntries ? "&entries=true" : "")}", cancel);

    /// <summary>Reads until the node ends it. What is not shown, it says in lines of errors.</summary>
    /// <param name="take">Given each line, and the name of its node.</param>
    public static async Task ReadAsync(
        AdminClient client, Stream tail, Action<JsonElement, string> take, CancellationToken cancel)
    {
        NodeNames? names = null;
        using var reader = new StreamReader(tail);
        for (var name = ""; await reader.ReadLineAsync(cancel) is { } text;)
        {
            if (text.StartsWith("event: ", StringComparison.Ordinal)) name = text["event: ".Length..];
            if (!text.StartsWith("data: ", StringComparison.Ordinal) || name is not ("line" or "lost" or "refused"))
                continue;
            using var document = JsonDocument.Parse(text.AsMemory("data: ".Length));
            var data = document.RootElement;
            // An older node sends only the id.
            var node = data.TryGetProperty("node_name", out var named) ? named.ToString()
                : (names ??= await client.GetNamesAsync(cancel)).Of(data.GetProperty("node").GetString() ?? "");
            if (name == "line") take(data, node);
            else
            {
                await client.Errors.WriteLineAsync(Readable.Line(name == "lost"
                    ? $"weir: {data.GetProperty("lines")} lines of node {node} were not shown: too many at once"
                    : $"weir: cannot tail node {node}: {data.GetProperty("reason")}"));
            }
        }

        await client.Errors.WriteLineAsync("weir: the node ended the tail");
    }
}
