using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Watch.Services;

/// <summary><c>weir services</c> lists the services of the whole fleet, much like <c>docker compose ps</c>.</summary>
internal sealed class ServicesCommand
{
    private readonly Argument<string?> _name = new("NAME")
    {
        Description = "A service, PROJECT/NAME, NAMESPACE/NAME or a container to show in detail, or a Compose project "
            + "or a namespace to list.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _tenant = new("--tenant")
    {
        Description = "Only the lines of this tenant, without containers and findings.",
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print JSON." };
    private readonly Option<bool> _quiet = new("--quiet", "-q") { Description = "Print only the names." };

    private readonly Option<bool> _check = new("--check")
    {
        Description = "Judge the current containers, units or workloads. Exits with 0 if all are up, 1 if one is in "
            + "trouble, or 2 if Weir cannot tell.",
    };

    private readonly Option<string?> _wait = new("--wait")
    {
        Description = "With --check, watch for this long, such as 60s. A crash or a failed start ends it at once.",
    };

    public static Command Create() => new ServicesCommand().Build();

    private Command Build()
    {
        var options = new AdminClient.Options();
        var command = new Command(
            "services", "List the services of all nodes, with those in trouble first. Exits with 1 if NAME is unknown, "
                + "or 2 if the list is partial.") { _name, _tenant, _json, _quiet, _check, _wait };
        options.AddTo(command, canBeWatched: true);
        command.SetAction((parsed, cancel) =>
            options.AskAsync(parsed, (client, token) => RunAsync(parsed, client, token), cancel, ExitCodes.Undecided));
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        var misuse = FindMisuse(parsed, out var wait);
        if (misuse is not null)
        {
            await client.Errors.WriteLineAsync(Readable.Line($"weir: {misuse}"));
            return ExitCodes.Misused;
        }

        var name = parsed.GetValue(_name) ?? "";
        var tenant = parsed.GetValue(_tenant) ?? "";
        var isQuiet = parsed.GetValue(_quiet);
        var isCheck = parsed.GetValue(_check);
        var path = $"{FilterHints.ServicesPath}?name={Uri.EscapeDataString(name)}&tenant={Uri.EscapeDataString(tenant)}"
            + (isQuiet || isCheck ? "&brief=true" : "") + (isCheck ? "&check=true" : "");
        var list = await CheckRun.WatchAsync(
            () => client.GetAsync<ServiceList>(path, cancel), name.Length > 0, wait, TimeProvider.System, cancel);
        var isUnknown = name.Length > 0 && list.Services.Count == 0;
        var check = isCheck && !isUnknown ? ServiceCheck.Decide(list, name.Length > 0) : null;
        var printer = new ServicePrinter(client.Screen) { Tenant = tenant };
        if (parsed.GetValue(_json)) client.Output.WriteLine(JsonText.Write(list));
        else if (isQuiet) printer.PrintNames(check?.Failures.Select(failure => failure.Service) ?? list.Services);
        else if (check is not null) CheckRun.Print(check, client.Screen);
        else if (!isUnknown) printer.Print(list, name);

        // On a terminal the notes go to stdout, because --watch would erase anything on stderr.
        var notes = client.Screen.Width is null ? client.Screen with { Output = client.Errors } : client.Screen;
        var scope = tenant.Length > 0 ? $" of tenant {tenant}" : "";
        if (isUnknown) notes.WriteWrapped($"weir: no service{scope} is named {name}: {Suggest(name, client.Screen)}");
        var hasReader = client.Screen.Width is not null || isCheck;
        if (hasReader && !isQuiet && !parsed.GetValue(_json) && tenant.Length == 0 && list.Platforms is not null)
            notes.WriteWrapped(ServicePrinter.DescribePlatforms(list.Platforms));
        foreach (var note in list.Notes) notes.WriteWrapped(note);
        foreach (var missing in list.Missing) notes.WriteWrapped($"The list is partial: {missing}", Tone.Warning);
        if (check is not null) return check.ExitCode;
        if (list.Missing.Count > 0) return ExitCodes.Undecided;
        return isUnknown ? ExitCodes.Failed : ExitCodes.Done;
    }

    /// <returns>Null if the options are valid.</returns>
    private string? FindMisuse(ParseResult parsed, out TimeSpan wait)
    {
        wait = TimeSpan.Zero;
        var isCheck = parsed.GetValue(_check);
        if (isCheck && parsed.GetValue(_tenant) is not null) return "--check judges containers, which have no --tenant";
        var text = parsed.GetValue(_wait);
        if (text is null) return null;
        if (!isCheck) return "--wait needs --check";
        var isValid = DurationFlag.TryParse(text, out wait, out _) && wait >= TimeSpan.Zero;
        return isValid ? null : $"--wait {text}: expected a duration such as 60s or 2m";
    }

    /// <summary>Returns the hint for an unknown name. It also tries TENANT/SERVICE, because <c>weir errors</c> prints
    /// services in that form.</summary>
    private static string Suggest(string name, Screen screen)
    {
        var hint = $"{screen.Suggest("weir services")} lists them";
        if (name.Split('/', 2) is not [{ Length: > 0 } tenant, { Length: > 0 } service]) return hint;
        return $"{hint}. If {tenant} is a tenant, run {screen.Suggest("weir services --tenant", tenant, service)}";
    }
}
