using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Rollouts;
using static Weir.Node.Operate.Requests.AdminCommands;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary><c>weir config</c>: changes the configuration of managed hosts.</summary>
internal static class ConfigCommand
{
    /// <summary>Plans a revision on the hosts before it is applied, and shows the operator the warnings.</summary>
    /// <param name="sampleMax">The longest time for which a host keeps sampling lines if the revision would drop every
    /// line that it has sampled so far.</param>
    /// <returns>Whether the revision needs <c>--yes</c>.</returns>
    public delegate Task<bool> Review(
        AdminClient client, Revision revision, TimeSpan sampleMax, CancellationToken cancel);

    /// <param name="plan">The <c>plan</c> subcommand. It and <paramref name="review"/> are passed in because they are
    /// implemented in <c>Checking/Planning</c>, which depends on this namespace.</param>
    public static Command Create(Command plan, Review review) =>
        new("config", "Plan, apply and roll back the configuration of managed hosts.")
        {
            plan, new ApplyCommand(review).Create(), CreatePause(), CreateResume(), CreateStatus(), CreateHistory(),
            CreateRollback(), CreateExport(),
        };

    private static Command CreateExport() => Asking(
        new Command("export", "Print a running node's built-in configuration, as the start of your own file."),
        async (_, client, cancel) =>
        {
            var answer = await client.GetAsync<BuiltInAnswer>(BuiltInHint.Path, cancel);
            await client.Output.WriteAsync(answer.BuiltIn ?? throw new AdminRefusalException(
                "the node already has a configuration of its own"));
            return ExitCodes.Done;
        });

    private static Command CreatePause() => Asking(
        new Command("pause", "Give the running rollout to no further hosts. Hosts on trial finish it."),
        async (_, client, cancel) =>
        {
            new RolloutProgress(client, TimeProvider.System)
                .PrintRollout(await SendAsync(client, "pause", new ConfigChange(), cancel));
            return ExitCodes.Done;
        });

    private static Command CreateResume() => Asking(
        new Command("resume", "Continue a paused rollout, and wait for its outcome."),
        (_, client, cancel) => ChangeAsync(client, "resume", new ConfigChange(), cancel));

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
                    foreach (var pause in one.Pauses ?? [])
                    {
                        table.Add($"{one.Number}", $"{pause.Time:u}", pause.IsPaused ? "pause" : "resume", "",
                            pause.Author.Length > 0 ? pause.Author : "--pause-after-canary", "");
                    }
                }

                table.Print(client.Screen);
                return ExitCodes.Done;
            });
    }

    /// <returns>The exit code, once the change has an outcome.</returns>
    public static async Task<int> ChangeAsync(
        AdminClient client, string action, ConfigChange change, CancellationToken cancel) =>
        await new RolloutProgress(client, TimeProvider.System)
            .FollowAsync(await SendAsync(client, action, change, cancel), cancel);

    private static async Task<RolloutEntry> SendAsync(
        AdminClient client, string action, ConfigChange change, CancellationToken cancel)
    {
        var changed = await client.PostAsync<ConfigChanged>(
            $"{ConfigStatus.Path}/{action}",
            change with { User = Environment.GetEnvironmentVariable("SUDO_USER") ?? Environment.UserName }, cancel);
        SuggestedCommand[] suggested = [CommandCatalogue.Status, CommandCatalogue.ConfigRollback];
        foreach (var warning in changed.Warnings) Warn(client, client.Screen.Caller.AddToMessage(warning, suggested));
        return changed.Rollout;
    }

    public static void Warn(AdminClient client, string warning) =>
        client.Errors.WriteLine(Readable.Line($"weir: warning: {warning}"));
}
