using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Writes and reads API errors that suggest commands. A header lists the commands, so that the client can add
/// its own address and token file to each.</summary>
internal static class ErrorResponse
{
    private const string CommandsHeader = "Weir-Commands";

    /// <param name="commands">The commands that the text may contain, and that query this node.</param>
    public static Task WriteAsync(
        HttpContext context, int status, string text, params IEnumerable<SuggestedCommand> commands)
    {
        context.Response.Headers[CommandsHeader] =
            string.Join(',', commands.Select(command => Uri.EscapeDataString(command.Line)));
        return AdminServer.TextAsync(context, status, text);
    }

    /// <returns>Null if the response has no list.</returns>
    public static IEnumerable<string>? FindCommands(HttpResponseMessage response) =>
        response.Headers.TryGetValues(CommandsHeader, out var lists)
            ? lists.SelectMany(list => list.Split(',')).Select(line => Uri.UnescapeDataString(line)) : null;
}
