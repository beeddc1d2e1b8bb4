namespace Weir.Node.Operate.Requests;

/// <summary>Asks the user to confirm an action that cannot be undone.</summary>
internal static class Confirmation
{
    public static Task<bool> AskAsync(
        string question, TextReader terminal, AdminClient client, CancellationToken cancel) =>
        AskAsync(question, terminal, client.Errors, cancel);

    public static async Task<bool> AskAsync(
        string question, TextReader terminal, TextWriter errors, CancellationToken cancel)
    {
        errors.Write($"{question} [y/N] ");
        return (await terminal.ReadLineAsync(cancel))?.Trim() is "y" or "Y" or "yes";
    }
}
