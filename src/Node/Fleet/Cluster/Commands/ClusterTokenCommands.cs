using System.CommandLine;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster prepare</c>, and the join tokens that other commands print.</summary>
internal static class ClusterTokenCommands
{
    /// <summary>The maximum number of default writer addresses in a token. One reachable address is enough to
    /// join.</summary>
    private const int AddressesMax = 4;

    public static readonly TimeSpan LifeDefault = TimeSpan.FromHours(24);

    /// <summary>The default lifetime of a token that is kept in a volume or a Secret, for hosts that may join at any
    /// time.</summary>
    private static readonly TimeSpan PreparedLifeDefault = TimeSpan.FromDays(365);

    public static Command CreatePrepare()
    {
        var folder = new Argument<string>("FOLDER")
        {
            Description = "Folder for writers/token, writers/operator-token and hosts/token. A second run "
                + "renews only hosts/token.",
        };
        var (life, addresses) = (LifeOption(PreparedLifeDefault), AddressOption("Where nodes will reach a writer"));
        addresses.Required = true;
        var ephemeral = EphemeralOption();
        var command =
            new Command("prepare", "Create a cluster's tokens before any node runs, for Compose and Kubernetes.")
        {
            folder, addresses, life, ephemeral,
        };
        command.SetAction((parsed, _) => ClusterCommand.RunAsync(parsed, async () =>
        {
            var root = parsed.GetValue(folder)!;
            var (founding, named) = (Path.Combine(root, "writers", "token"), Complete(parsed.GetValue(addresses)!));
            var authority = !File.Exists(founding) ? Authority.Create(Authority.SlotsDefault)
                : new Authority(JoinToken.Read(await File.ReadAllTextAsync(founding)).Key
                    ?? throw new EnrolmentException(
                        $"{founding} is not a founding token: remove it, or specify another folder"));
            var expiresAt = TimeProvider.System.GetUtcNow() + LifeOf(parsed.GetValue(life)!);
            await SaveAsync(founding, JoinToken.Write(FoundingToken(authority, named)));
            await SaveAsync(Path.Combine(root, "writers", "operator-token"), authority.OperatorToken);
            await SaveAsync(
                Path.Combine(root, "hosts", "token"),
                JoinToken.Write(authority.CreateToken(
                    named, false, expiresAt, [], lifetime: GetLifetime(parsed.GetValue(ephemeral)))));
            await parsed.InvocationConfiguration.Output.WriteLineAsync(
                $"Give {founding} to writers, and to nobody else: it is the cluster's key.\n"
                + $"Give {Path.Combine(root, "hosts", "token")} to hosts. It expires at {expiresAt:u}.\n"
                + "Nodes read their token with --cluster.token-file.");
            return ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>Creates a token that contains the cluster key, so its holder becomes a writer without enrolling with
    /// another one. It never expires.</summary>
    public static TokenContent FoundingToken(Authority authority, IEnumerable<string> addresses)
    {
        var token = authority.CreateToken(addresses, isForWriters: true, DateTimeOffset.UnixEpoch, []);
        token.Key = authority.Key;
        return token;
    }

    /// <param name="addresses">If null or empty, the addresses of this writer and of the others that it knows are
    /// used.</param>
    public static string Write(
        Membership writer, bool isForWriters, TimeSpan life, string[]? tenants = null, string[]? addresses = null,
        string id = "", HostLifetime lifetime = HostLifetime.Permanent)
    {
        var named = ChooseAddresses(writer, addresses);
        return JoinToken.Write(new Authority(writer.Stored.Key).CreateToken(
            named, isForWriters, TimeProvider.System.GetUtcNow() + life, tenants ?? [], id, lifetime));
    }

    public static IEnumerable<string> ChooseAddresses(Membership writer, string[]? given) => given is [_, ..]
        ? Complete(given)
        : writer.Addresses.Prepend(WriterAddress.Of(writer.Stored).Advertised).Distinct().Take(AddressesMax);

    public static Option<bool> EphemeralOption() => new("--ephemeral")
    {
        Description = "For autoscaled hosts: a host that disappears without a backlog is not reported as missing.",
    };

    public static HostLifetime GetLifetime(bool isEphemeral) =>
        isEphemeral ? HostLifetime.Ephemeral : HostLifetime.Permanent;

    private static string[] Complete(string[] addresses) =>
        Array.ConvertAll(addresses, address => WriterAddress.Complete(address, WriterAddress.PortDefault));

    public static Option<string[]> AddressOption(string description) =>
        new("--address") { Description = $"{description}, as HOST or HOST:PORT; can be repeated." };

    private static Option<string> LifeOption(TimeSpan standard) => new("--expires")
    {
        Description = "How long the token is valid. Nodes that have joined stay enrolled.",
        DefaultValueFactory = _ => $"{standard.TotalHours:0}h",
    };

    public static TimeSpan LifeOf(string text) =>
        DurationFlag.TryParse(text, out var life, out _) && life > TimeSpan.Zero
        ? life : throw new EnrolmentException($"--expires {text} is not a duration: use a value such as 30m or 30d");

    private static Task SaveAsync(string path, string token)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return WholeFile.ReplaceAsync(path, token + "\n", UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }
}
