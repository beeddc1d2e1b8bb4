using System.CommandLine;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary><c>weir config apply</c>: checks and plans a folder, starts its rollout, and follows it.</summary>
internal sealed class ApplyCommand(ConfigCommand.Review review)
{
    private readonly Argument<string> _folder = new("FOLDER")
    {
        Description = "Contains HOST.alloy, KEY=VALUE.alloy for hosts with that attribute, and default.alloy.",
    };

    private readonly Option<string> _trial = new("--trial")
    {
        Description = "How long each host checks its health before it keeps the revision, up to 1h. "
            + "With 0s, a host only has to load it, and no plan runs first.",
        DefaultValueFactory = _ => $"{ConfigChange.TrialSecondsDefault}s",
    };

    private readonly Option<bool> _yes = new("--yes")
    {
        Description = "Apply it even if a host would stop delivering, or cannot plan it.",
    };

    private readonly Option<string[]> _canary = new("--canary")
    {
        Description = "The hosts that go first: a name, or an attribute as KEY=VALUE. Repeat it for several. "
            + "Default: one busy host for each file.",
    };

    private readonly Option<string> _maxFailures = new("--max-failures")
    {
        Description = "How many hosts may fail and keep their last revision without a rollback, such as 3 or 5%. "
            + "Default: 0.",
    };

    private readonly Option<bool> _pause = new("--pause-after-canary")
    {
        Description = "Pause when the canaries have passed, until `weir config resume`.",
    };

    public Command Create() => AdminCommands.Asking(
        new Command("apply", "Roll out a folder in waves. Exits with 1 if it is rolled back.")
        {
            _folder, _trial, _yes, _canary, _maxFailures, _pause,
        },
        RunAsync);

    private async Task<int> RunAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        if (ReadFlags(parsed, client.Errors) is not { } change) return ExitCodes.Misused;
        var revision = RevisionFolder.Read(parsed.GetValue(_folder)!);
        if (RevisionCheck.FindErrors(revision) is [_, ..] errors)
        {
            foreach (var error in errors) await client.Errors.WriteLineAsync($"{error}\n");
            await client.Errors.WriteLineAsync($"weir: {Amount.Of(errors.Count, "error")}; nothing was applied");
            return ExitCodes.Failed;
        }

        foreach (var warning in revision.Sources.SelectMany(LiteralSecrets.Warn)) ConfigCommand.Warn(client, warning);
        var sampleMax = TimeSpan.FromSeconds(change.Yes == true ? 0 : change.TrialSeconds);
        if (change.TrialSeconds > 0 && await review(client, revision, sampleMax, cancel) && change.Yes != true)
        {
            throw new AdminRefusalException("nothing was applied, because lines would not be read or delivered; "
                + "correct the folder, or add --yes to start the rollout anyway");
        }

        return await ConfigCommand.ChangeAsync(client, "apply", change with { Files = new(revision.Files) }, cancel);
    }

    /// <returns>The requested change, or null if a flag is invalid. The error has then been printed.</returns>
    private ConfigChange? ReadFlags(ParseResult parsed, TextWriter errors)
    {
        try
        {
            if (!DurationFlag.TryParse(parsed.GetValue(_trial)!, out var duration, out _)
                || duration.TotalSeconds is < 0 or > ConfigChange.TrialSecondsMax)
                throw new InvalidDataException($"--trial {parsed.GetValue(_trial)}: expected a duration from 0s to 1h");
            var change = new ConfigChange(
                TrialSeconds: duration.TotalSeconds, Yes: parsed.GetValue(_yes), Canary: parsed.GetValue(_canary),
                MaxFailures: parsed.GetValue(_maxFailures), PauseAfterCanary: parsed.GetValue(_pause));
            _ = change.ParseControls();
            return change;
        }
        catch (InvalidDataException invalid)
        {
            errors.WriteLine($"weir: {invalid.Message}");
            return null;
        }
    }
}
