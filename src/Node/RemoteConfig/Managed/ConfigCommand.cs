using System.CommandLine;
using Weir.Node.Configuration;
using Weir.Node.Operations.Requests;
using Weir.Node.Terminal;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Text;
using static Weir.Node.Operations.Requests.AdminCommands;

namespace Weir.Node.RemoteConfig.Managed;

/// <summary><c>weir config</c>: changes the configuration of managed hosts.</summary>
internal static class ConfigCommand
{
    /// <summary>Shows the operator the plan's warnings.</summary>
    /// <returns>Whether the revision would stop the delivery of a host.</returns>
    public delegate Task<bool> Review(AdminClient client, Revision revision, CancellationToken cancel);

    /// <param name="plan">This and <paramref name="review"/> come from a folder that depends on this one.</param>
    public static Command Create(Command plan, Review review) =>
        new("config", "Plan, apply and roll back the configuration of managed hosts.")
        {
            plan, CreateApply(review), CreateStatus(), CreateHistory(), CreateRollback(),
        };

    private static Command CreateApply(Review review)
    {
        var folder = new Argument<string>("FOLDER")
        {
            Description = "Contains HOST.alloy, KEY=VALUE.alloy for hosts with that attribute, and default.alloy.",
        };
        var trial = new Option<string>("--trial")
        {
            Description = "How long each host checks its health before it keeps the revision, up to 1h. "
                + "With 0s, a host only has to load it, and no plan runs first.",
            DefaultValueFactory = _ => $"{ConfigChange.TrialSecondsDefault}s",
        };
        var yes = new Option<bool>("--yes") { Description = "Apply it even if a host would stop delivering." };
        var command = new Command("apply", "Roll out a folder in waves. Exits with 1 if it is rolled back.")
        {
            folder, trial, yes,
        };
        return Asking(command, async (parsed, client, cancel) =>
        {
            if (!GoDuration.TryParse(parsed.GetValue(trial)!, out var duration, out _)
                || duration.TotalSeconds is < 0 or > ConfigChange.TrialSecondsMax)
            {
                client.Errors.WriteLine($"weir: --trial {parsed.GetValue(trial)}: expected a duration from 0s to 1h");
                return ExitCodes.Misused;
            }

            var revision = RevisionFolder.Read(parsed.GetValue(folder)!);
            if (RevisionCheck.FindErrors(revision) is [_, ..] errors)
            {
                foreach (var error in errors) client.Errors.WriteLine($"{error}\n");
                client.Errors.WriteLine($"weir: {Amount.Of(errors.Count, "error")}; nothing was applied");
                return ExitCodes.Failed;
            }

            foreach (var warning in revision.Sources.SelectMany(LiteralSecrets.Warn)) Warn(client, warning);
            if (duration > TimeSpan.Zero && await review(client, revision, cancel) && !parsed.GetValue(yes))
                throw new AdminRefusalException("nothing was applied; if hosts should stop delivering, add --yes");
            return await ChangeAsync(client, "apply", new(new(revision.Files), duration.TotalSeconds), cancel);
        });
    }

    private static Command CreateRollback()
    {
        var revision = new Argument<string?>("REVISION")
        {
            Description = "A revision from `weir config history`, or local for the hosts' own files. "
                + "Default: the previous revision.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return Asking(
            new Command("rollback", "Cancel the running rollout, or return all hosts to an earlier revision.")
            {
                revision,
            },
            (parsed, client, cancel) =>
                ChangeAsync(client, "rollback", new ConfigChange(Revision: parsed.GetValue(revision)), cancel));
    }

    private static Command CreateStatus()
    {
        var json = new Option<bool>("--json") { Description = "Print JSON." };
        return Asking(new Command("status", "Show the latest rollout and the revision of each host.") { json },
            async (parsed, client, cancel) =>
            {
                if (parsed.GetValue(json)) return await client.PrintAsync(ConfigStatus.Path, cancel);
                new RolloutProgress(client, TimeProvider.System)
                    .Print(await client.GetAsync<ConfigStatus>(ConfigStatus.Path, cancel));
                return ExitCodes.Done;
            });
    }

    private static Command CreateHistory()
    {
        var json = new Option<bool>("--json") { Description = "Print the list as JSON." };
        var number = new Argument<long?>("ROLLOUT")
        {
            Description = "Print the diff of the rollout with this number.", Arity = ArgumentArity.ZeroOrOne,
        };
        return Asking(new Command("history", "List who applied which revision, and the outcome.") { number, json },
            async (parsed, client, cancel) =>
            {
                const string Path = $"{ConfigStatus.Path}/history";
                if (parsed.GetValue(number) is { } wanted) return await client.PrintAsync($"{Path}/{wanted}", cancel);
                if (parsed.GetValue(json)) return await client.PrintAsync(Path, cancel);
                var table = new TextTable(
                    "rollout", new Column("time") { IsWhole = true }, "action",
                    new Column("revision") { IsWhole = true }, "author", "outcome");
                foreach (var one in await client.GetAsync<List<RolloutEntry>>(Path, cancel))
                {
                    table.Add($"{one.Number}", $"{one.Time:u}", one.Action, Revision.Shorten(one.Revision), one.Author,
                        RolloutProgress.DescribeOutcome(one));
                }

                table.Print(client.Screen);
                return ExitCodes.Done;
            });
    }

    private static async Task<int> ChangeAsync(
        AdminClient client, string action, ConfigChange change, CancellationToken cancel)
    {
        var changed = await client.PostAsync<ConfigChanged>(
            $"{ConfigStatus.Path}/{action}",
            change with { User = Environment.GetEnvironmentVariable("SUDO_USER") ?? Environment.UserName }, cancel);
        foreach (var warning in changed.Warnings) Warn(client, warning);
        return await new RolloutProgress(client, TimeProvider.System).FollowAsync(changed.Rollout, cancel);
    }

    public static void Warn(AdminClient client, string warning) =>
        client.Errors.WriteLine(Readable.Line($"weir: warning: {warning}"));
}
