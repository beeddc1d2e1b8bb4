using System.CommandLine;
using System.Globalization;
using Weir.Node.Application.Settings;
using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.Cluster.Commands;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Application.Hosting;

/// <summary><c>weir cluster create</c> and <c>weir cluster join</c>: each makes a node a member, and then does what
/// <c>weir run</c> does. On an enrolled host, <c>join</c> applies the addresses and tenants of the token.</summary>
internal static class ClusterStartCommands
{
    private const string ServiceConfiguration = "/etc/weir/config.alloy";
    private const string ServiceEnvironment = "/etc/weir/environment";

    /// <summary>How long joining is retried, because the writer that printed the token may still be starting.</summary>
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(250);

    private delegate Task<Enrolled> Enrol(NodeSettings settings, CancellationToken cancel);

    public static Command CreateCreate() => Complete(
        new Command("create", "Create a cluster, start this node as its first writer, and print the join commands."),
        _ =>
        {
            WriterBuild.Demand();
            return (FoundAsync, true);
        },
        adoptService: null);

    public static Command CreateJoin(AdoptService? adoptService)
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
        }, adoptService);
    }

    /// <param name="prepare">Returns the function that enrols the node, and whether it becomes a writer. It runs as the
    /// invoking user, before the switch to the service's user.</param>
    private static Command Complete(
        Command command, Func<ParseResult, (Enrol, bool IsWriter)> prepare, AdoptService? adoptService)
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
            if (isWriter && path is not null) PrintWriterWarnings(path, settings, streams.Error);
            if (isService)
            {
                if (!isWriter) await RefuseAfterTakeoverAsync();
                var writers = await EnrolServiceAsync(enrol, settings, starts, streams.Output, cancel);
                if (!isWriter) await PrintServiceEditsAsync(adoptService!, writers, streams.Error);
                return ExitCodes.Done;
            }

            StorageFolder.CloseWhatIsMade();
            SpoolLock.Check(settings.SpoolPath);
            StorageFolder.Prepare(settings.StoragePath, log);
            var enrolled = await enrol(settings, cancel);
            await streams.Output.WriteLineAsync(enrolled.Message);
            var edits = new JoinEdits(settings, UnusedVariables.ReadEnvironment(), enrolled.Writers);
            if (!isWriter) PrintEdits(edits, "restart it", streams.Error);
            return starts ? await NodeProcess.RunAsync(settings, log, cancel) : ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>After a takeover, the node that collects is not <c>weir.service</c>. A join would enrol and start an
    /// empty second node, and leave the first one outside of the fleet.</summary>
    private static async Task RefuseAfterTakeoverAsync()
    {
        var unit = ServiceFinder.ListTakenOver().FirstOrDefault();
        if (unit is null) return;
        var isInUse = await PackagedService.IsInUseAsync();
        if (isInUse) return;
        throw new EnrolmentException(
            $"Weir runs in {unit}, but a join enrols weir.service: run `sudo weir takeover {unit} --finish` first, or "
            + "`sudo systemctl enable weir` if you want a second Weir");
    }

    private static void PrintWriterWarnings(string path, NodeSettings settings, TextWriter errors)
    {
        foreach (var plan in new ConfigurationReader(settings.Stability, settings.Format).ReadPath(path).Plans ?? [])
        {
            var warning = plan.Preview() is { } options ? RoleWarnings.FindOnWriter(options, collects: false) : null;
            if (warning is not null) errors.WriteLine($"weir: warning: {plan.Id}: {warning.Message} [{warning.Code}]");
        }
    }

    private static async Task PrintServiceEditsAsync(
        AdoptService adoptService, IReadOnlyList<DirectoryEntry> writers, TextWriter errors)
    {
        try
        {
            var service = await adoptService(errors);
            if (service is null) return;
            var edits = new JoinEdits(service.Node, service.Variables, writers)
            {
                EnvironmentFile = ServiceEnvironment,
            };
            PrintEdits(edits, "run `sudo systemctl restart weir`", errors);
        }
        catch (IOException unknown)
        {
            await errors.WriteLineAsync($"weir: the service's settings were not checked: {unknown.Message}");
        }
    }

    private static void PrintEdits(JoinEdits edits, string restart, TextWriter errors)
    {
        var sentences = edits.List();
        if (sentences.Count == 0) return;
        errors.WriteLine($"Make these edits on this host, and then {restart}:");
        foreach (var sentence in sentences) errors.WriteLine($"  - {sentence}");
    }

    /// <returns>The endpoints that a host has learned from the writers.</returns>
    private static async Task<IReadOnlyList<DirectoryEntry>> EnrolServiceAsync(
        Enrol enrol, NodeSettings settings, bool starts, TextWriter output, CancellationToken cancel)
    {
        var (said, writers) = await InstalledService.AsOwnerAsync(
            () => enrol(settings with { StoragePath = InstalledService.Storage }, cancel));
        if (starts) await InstalledService.ControlAsync("restart");
        var next = starts ? "The service runs as this node." : "Run `sudo systemctl restart weir` to apply it.";
        await output.WriteLineAsync($"{said}\n{next}");
        return writers;
    }

    private static async Task<Enrolled> FoundAsync(NodeSettings settings, CancellationToken cancel)
    {
        var member = Membership.Read(settings.StoragePath) ?? Membership.Create(settings.StoragePath);
        if (member is { IsEnrolled: true, IsWriter: false })
            throw new EnrolmentException("this node is a host of a cluster: run `weir cluster leave` first");
        member.Change(settings.Fleet.ApplyTo);
        var address = WriterAddress.Of(member.Stored).Advertised;
        // Running `cluster create` on a writer that is still joining makes it a founder. It then waits only a limited
        // time for the other writers, which may be gone.
        if (member.Stored.FirstStart == FirstStart.Joining) member.Change(it => it.FirstStart = FirstStart.Founding);
        if (member.IsEnrolled) await member.SaveAsync();
        else
        {
            var token = ClusterTokenCommands.FoundingToken(Authority.Create(SlotsOf(settings)), [address]);
            await Enroller.EnrolAsync(member, token, settings.Fleet.NodeName, TimeProvider.System, cancel);
        }

        var life = ClusterTokenCommands.LifeDefault;
        var message = $"""
            This node is a writer of its cluster, at {address}.

            On each host:
              weir cluster join {ClusterTokenCommands.Write(member, isForWriters: false, life)}

            On each further writer:
              weir cluster join {ClusterTokenCommands.Write(member, isForWriters: true, life)}

            The tokens expire in {life.TotalHours:0} hours. `weir cluster token` prints new ones.
            """;
        return new Enrolled(message, []);
    }

    private static async Task<Enrolled> JoinAsync(TokenContent token, NodeSettings settings, CancellationToken cancel)
    {
        var member = Membership.Read(settings.StoragePath) ?? Membership.Create(settings.StoragePath);
        if (member.IsEnrolled && (member.Stored.Authority != token.Authority || member.IsWriter != token.IsForWriters))
        {
            throw new EnrolmentException(
                $"this node is already a {(member.IsWriter ? "writer" : "host")} of "
                + $"{(member.Stored.Authority == token.Authority ? "this" : "another")} cluster: "
                + "run `weir cluster leave` first");
        }

        // Reject a writer that missed a key rotation. Its old key may have leaked, so it must leave and join again.
        if (member.IsWriter && TokenMismatch.CompareKeys(member, token) > 0)
            throw new EnrolmentException("this writer missed a key rotation; run `weir cluster leave --force` first");
        if (token.IsForWriters && member.Change(settings.Fleet.ApplyTo)) _ = WriterAddress.Of(member.Stored);
        if (member.IsWriter) await member.SaveAsync();
        var writers = member.IsWriter ? [] : await EnrolAsync(member, token, settings.Fleet, cancel);
        await settings.Managed.StoreAsync(member.Folder);
        var role = member.IsWriter ? "writer" : "host";
        return new Enrolled($"This node is a {role} of the cluster at {token.Addresses[0]}.", writers);
    }

    /// <summary>An enrolled host gets a new certificate, with the tenants and addresses of the token.</summary>
    private static async Task<IReadOnlyList<DirectoryEntry>> EnrolAsync(
        Membership member, TokenContent token, FleetSettings fleet, CancellationToken cancel)
    {
        var time = TimeProvider.System;
        var isRepeated = TokenMismatch.IsApplied(member, token) && !member.IsExpired(time.GetUtcNow());
        for (var began = time.GetTimestamp(); ;)
        {
            try
            {
                return await Enroller.EnrolAsync(member, token, fleet.NodeName, time, cancel, fleet.Proxy);
            }
            catch (EnrolmentException failure) when (isRepeated && failure.Refusal?.Reason != Refusals.Revoked.Reason)
            {
                // Keep the existing enrolment. A container repeats its join command at each start, even if the token
                // has expired or the writers are unreachable.
                return member.Stored.Directory?.Endpoints ?? [];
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

    /// <param name="Message">The text to print once the node is enrolled.</param>
    /// <param name="Writers">The endpoints that a host has learned from the writers.</param>
    private sealed record Enrolled(string Message, IReadOnlyList<DirectoryEntry> Writers);
}
