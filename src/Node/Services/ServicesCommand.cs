using System.CommandLine;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Logging;
using Weir.Node.Terminal;

namespace Weir.Node.Services;

/// <summary><c>weir services</c>: <c>docker compose ps</c> for the whole fleet.</summary>
internal sealed class ServicesCommand
{
    private readonly Argument<string?> _name = new("NAME")
    {
        Description = "Show the hosts and containers of this service.", Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _tenant = new("--tenant")
    {
        Description = "Only the lines of this tenant, without containers and findings.",
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print JSON." };
    private readonly Option<bool> _quiet = new("--quiet", "-q") { Description = "Print only the names." };

    public static Command Create() => new ServicesCommand().Build();

    private Command Build()
    {
        var options = new AdminClient.Options();
        var command = new Command(
            "services", "List the services of all nodes, with those in trouble first. Exits with 1 if NAME is unknown, "
                + "or 2 if the list is partial.") { _name, _tenant, _json, _quiet };
        options.AddTo(command, canBeWatched: true);
        command.SetAction((parsed, cancel) =>
            options.AskAsync(parsed, (client, token) => RunAsync(parsed, client, token), cancel, ExitCodes.Undecided));
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        var name = parsed.GetValue(_name) ?? "";
        var tenant = parsed.GetValue(_tenant) ?? "";
        var isQuiet = parsed.GetValue(_quiet);
        var list = await client.GetAsync<ServiceList>(
            $"{FilterHints.ServicesPath}?name={Uri.EscapeDataString(name)}{(isQuiet ? "&brief=true" : "")}"
            + $"&tenant={Uri.EscapeDataString(tenant)}", cancel);
        var printer = new ServicePrinter(client.Screen) { Tenant = tenant };
        if (parsed.GetValue(_json)) client.Output.WriteLine(JsonText.Write(list));
        else if (isQuiet) printer.PrintNames(list);
        else if (name.Length == 0) printer.PrintList(list);
        else if (list.Services is [var service]) printer.PrintDetails(service);

        // --watch clears the terminal, and with it anything on stderr.
        var notes = client.Screen.Width is null ? client.Screen with { Output = client.Errors } : client.Screen;
        var isUnknown = name.Length > 0 && list.Services.Count == 0;
        var scope = tenant.Length > 0 ? $" of tenant {tenant}" : "";
        if (isUnknown) notes.WriteWrapped($"weir: no service{scope} is named {name}: {Suggest(name, client.Screen)}");
        foreach (var note in list.Notes) notes.WriteWrapped(note);
        foreach (var missing in list.Missing) notes.WriteWrapped($"The list is partial: {missing}", Tone.Warning);
        if (list.Missing.Count > 0) return ExitCodes.Undecided;
        return isUnknown ? ExitCodes.Failed : ExitCodes.Done;
    }

    /// <summary><c>weir errors</c> prints the tenant before a service.</summary>
    private static string Suggest(string name, Screen screen)
    {
        var hint = $"{screen.Suggest("weir services")} lists them";
        if (name.Split('/', 2) is not [{ Length: > 0 } tenant, { Length: > 0 } service]) return hint;
        return $"{hint}. If {tenant} is a tenant, run {screen.Suggest("weir services --tenant", tenant, service)}";
    }
}
