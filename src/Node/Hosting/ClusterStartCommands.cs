using System.CommandLine;
using System.Globalization;
using Weir.Node.Cluster;
using Weir.Node.Cluster.Commands;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Configuration;
using Weir.Node.Platform.Logging;
using Weir.Node.Settings;
using Weir.Node.Spool;
using Weir.Node.Terminal;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Hosting;

/// <summary><c>weir cluster create</c> and <c>weir cluster join</c>: each makes a node a member, and then does what
/// <c>weir run</c> does. On an enrolled host, <c>join</c> applies the addresses and tenants of the token.</summary>
internal static class ClusterStartCommands
{
    private const string ServiceConfiguration = "/etc/weir/config.alloy";

    /// <summary>The writer that has printed the token may still be starting.</summary>
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(250);

    /// <returns>What is printed when the node is a member.</returns>
    private delegate Task<string> Enrol(NodeSettings settings, CancellationToken cancel);

    public static Command CreateCreate() => Complete(
        new Command("create", "Create a cluster, start this node as its first writer, and print the join commands."),
        _ =>
        {
            WriterBuild.Demand();
            return (FoundAsync, true);
        });

    public static Command CreateJoin()
    {
        var token = new Argument<string>("TOKEN")
        {
            Description = "A token from `weir cluster create` or `weir cluster token`, a file that contains it, or - "
                + "for standard input.",
        };
        var command = new Command("join", "Join a cluster as a host or a writer, and start the node.") { token };
        return Complete(command, parsed =>
        {
            var text = parsed.GetValue(token)!;
            if (text == "-") text = Console.In.ReadLine() ?? "";
            var read = JoinToken.Read(File.Exists(text) ? File.ReadAllText(text) : text);
            if (read.IsForWriters) WriterBuild.Demand();
            return ((settings, cancel) => JoinAsync(read, settings, cancel), read.IsForWriters);
        });
    }

    /// <param name="prepare">Runs as the user who has given the command.</param>
    private static Command Complete(Command command, Func<ParseResult, (Enrol, bool IsWriter)> prepare)
    {
        var flags = new RunFlags();
        var staysOff = new Option<bool>("--no-start") { Description = "Enrol the node without starting it." };
        flags.AddTo(command);
        command.Add(staysOff);
        command.SetAction((parsed, cancel) => ClusterCommand.RunAsync(parsed, async () =>
        {
            var streams = parsed.InvocationConfiguration;
            var isService = !flags.HasStorage(parsed) && InstalledService.Exists;
            if (flags.TryRead(parsed, out var settings, out var problem) && isService
                && settings.Configuration is not null)
                problem =
                    $"the service reads {ServiceConfiguration}: put the configuration there, or set --storage.path";
            if (flags.IsDryRun(parsed)) problem = "--dry-run works only with `weir run`";
            if (settings is null || problem.Length > 0)
            {
                await streams.Error.WriteLineAsync($"weir: {problem}");
                return ExitCodes.Misused;
            }

            var log = new ProcessLog(Console.Error, TimeProvider.System) { LevelAsked = flags.LogLevel(parsed) };
            if (WriterBuild.HasTakenOver) return await NodeProcess.RunAsync(settings, log, cancel);
            var ((enrol, isWriter), starts) = (prepare(parsed), !parsed.GetValue(staysOff));
            if (isWriter && settings.Managed.Managed == true) throw new IOException(ManagedWiring.HostsOnly);
            // A node that starts in this process logs its warnings itself.
            var path = isService ? ServiceConfiguration : starts ? null : settings.Configuration;
            if (path is not null) PrintRoleWarnings(path, settings, isWriter, streams.Error);
            if (isService) return await EnrolServiceAsync(enrol, settings, starts, streams.Output, cancel);
            StorageFolder.CloseWhatIsMade();
            SpoolLock.Check(settings.SpoolPath);
            StorageFolder.Prepare(settings.StoragePath, log);
            await streams.Output.WriteLineAsync(await enrol(settings, cancel));
            return starts ? await NodeProcess.RunAsync(settings, log, cancel) : ExitCodes.Done;
        }));
        return command;
    }

    private static void PrintRoleWarnings(string path, NodeSettings settings, bool isWriter, TextWriter errors)
    {
        foreach (var plan in new ConfigurationReader(settings.Stability, settings.Format).ReadPath(path).Plans ?? [])
        {
            var warning = plan.Preview() is not { } options ? null
                : isWriter ? RoleWarnings.FindOnWriter(options, collects: false) : RoleWarnings.FindOnHost(options);
            if (warning is not null) errors.WriteLine($"weir: warning: {plan.Id}: {warning.Message} [{warning.Code}]");
        }
    }

    private static async Task<int> EnrolServiceAsync(
        Enrol enrol, NodeSettings settings, bool starts, TextWriter output, CancellationToken cancel)
    {
        var said = await InstalledService.AsOwnerAsync(
            () => enrol(settings with { StoragePath = InstalledService.Storage }, cancel));
        if (starts) await InstalledService.ControlAsync("restart");
        await output.WriteLineAsync(
            $"{said}\n" + (starts ? "The service runs as this node." : "Run `systemctl restart weir` to apply it."));
        return ExitCodes.Done;
    }

    private static async Task<string> FoundAsync(NodeSettings settings, CancellationToken cancel)
    {
        var member = Membership.Read(settings.StoragePath) ?? Membership.Create(settings.StoragePath);
        if (member is { IsEnrolled: true, IsWriter: false })
            throw new EnrolmentException("this node is a host of a cluster: run `weir cluster leave` first");
        member.Change(settings.Fleet.ApplyTo);
        var address = WriterAddress.Of(member.Stored).Advertised;
        // A writer that joined a cluster whose other writers are gone stops waiting for them.
        if (member.Stored.FirstStart == FirstStart.Joining) member.Change(it => it.FirstStart = FirstStart.Founding);
        if (member.IsEnrolled) await member.SaveAsync();
        else
        {
            var token = ClusterTokenCommands.FoundingToken(Authority.Create(SlotsOf(settings)), [address]);
            await Enroller.EnrolAsync(member, token, settings.Fleet.NodeName, TimeProvider.System, cancel);
        }

        var life = ClusterTokenCommands.LifeDefault;
        return $"""
            This node is a writer of its cluster, at {address}.

            On each host:
              weir cluster join {ClusterTokenCommands.Write(member, isForWriters: false, life)}

            On each further writer:
              weir cluster join {ClusterTokenCommands.Write(member, isForWriters: true, life)}

            The tokens expire in {life.TotalHours:0} hours. `weir cluster token` prints new ones.
            """;
    }

    private static async Task<string> JoinAsync(TokenContent token, NodeSettings settings, CancellationToken cancel)
    {
        var member = Membership.Read(settings.StoragePath) ?? Membership.Create(settings.StoragePath);
        if (member.IsEnrolled && (member.Stored.Authority != token.Authority || member.IsWriter != token.IsForWriters))
        {
            throw new EnrolmentException(
                $"this node is already a {(member.IsWriter ? "writer" : "host")} of "
                + $"{(member.Stored.Authority == token.Authority ? "this" : "another")} cluster: "
                + "run `weir cluster leave` first");
        }

        // Its own key may have leaked, so it comes back with a new one.
        if (member.IsWriter && TokenMismatch.CompareKeys(member, token) > 0)
            throw new EnrolmentException("this writer missed a key rotation; run `weir cluster leave --force` first");
        if (token.IsForWriters && member.Change(settings.Fleet.ApplyTo)) _ = WriterAddress.Of(member.Stored);
        if (member.IsWriter) await member.SaveAsync();
        else await EnrolAsync(member, token, settings.Fleet, cancel);
        await settings.Managed.StoreAsync(member.Folder);
        return $"This node is a {(member.IsWriter ? "writer" : "host")} of the cluster at {token.Addresses[0]}.";
    }

    /// <summary>An enrolled host gets a new certificate, with the tenants and addresses of the token.</summary>
    private static async Task EnrolAsync(
        Membership member, TokenContent token, FleetSettings fleet, CancellationToken cancel)
    {
        var time = TimeProvider.System;
        var isRepeated = TokenMismatch.IsApplied(member, token) && !member.IsExpired(time.GetUtcNow());
        for (var began = time.GetTimestamp(); ;)
        {
            try
            {
                await Enroller.EnrolAsync(member, token, fleet.NodeName, time, cancel, fleet.Proxy);
                return;
            }
            catch (EnrolmentException failure) when (isRepeated && failure.Refusal?.Reason != Refusals.Revoked.Reason)
            {
                // A container repeats its join command at each start, also with an expired token or without writers.
                return;
            }
            catch (EnrolmentException away) when (away.MayPass && time.GetElapsedTime(began) < JoinWithin)
            {
                await Task.Delay(AskAgainAfter, time, cancel);
            }
        }
    }

    private static int SlotsOf(NodeSettings settings) => settings.Cluster.Shards is not { } text
        ? Authority.SlotsDefault
        : int.TryParse(text, CultureInfo.InvariantCulture, out var slots) && slots is >= 1 and <= 1024 ? slots
        : throw new EnrolmentException($"--cluster.shards {text}: expected a number from 1 to 1024");
}
