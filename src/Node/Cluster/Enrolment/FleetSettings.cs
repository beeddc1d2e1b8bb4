using Weir.Node.Platform;
using Weir.Node.Platform.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Cluster.Enrolment;

/// <summary>What the command line and the environment say of a fleet. Null: nothing.</summary>
internal sealed record FleetSettings
{
    /// <summary>Lets the node join when it is no member yet; see also <see cref="TokenWatcher"/>.</summary>
    public Secret? Token { get; init; }

    /// <summary>Holds that token. It may come later than the node starts.</summary>
    public string? TokenFile { get; init; }

    public string NodeName { get; init; } = HostName.Short;

    public string? ListenAddress { get; init; }

    public string? AdvertiseAddress { get; init; }

    public int? ActorPort { get; init; }

    /// <summary>PostgreSQL, in the place of the writer's own SQLite file.</summary>
    public Secret? Database { get; init; }

    /// <summary>The HTTP proxy through which a host reaches the writers.</summary>
    public ConfiguredProxy? Proxy { get; init; }

    /// <summary>A host ignores its stored membership unless it is given a token.</summary>
    public bool IsStandaloneWithoutToken { get; init; }

    public bool HasToken => Token is not null || TokenFile is not null;

    /// <summary>Reads the file each time: a token that has expired is replaced there.</summary>
    /// <exception cref="EnrolmentException">There is none.</exception>
    public TokenContent ReadToken()
    {
        if (Token is not null) return JoinToken.Read(Token.Reveal());
        try
        {
            return JoinToken.Read(File.ReadAllText(TokenFile!));
        }
        catch (Exception absent) when (absent is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new EnrolmentException(
                $"there is no token in {TokenFile}; create one with `weir cluster token`", mayPass: true);
        }
    }

    /// <summary>For a member, whose token file may have been removed after the enrolment.</summary>
    /// <exception cref="IOException">The token is unreadable or invalid.</exception>
    public TokenContent? ReadTokenIfPresent() => Token is not null || File.Exists(TokenFile) ? ReadToken() : null;

    /// <summary>A writer keeps where it listens, so that a plain <c>weir run</c> starts it again.</summary>
    public void ApplyTo(StoredMembership stored)
    {
        stored.ListenAddress = ListenAddress ?? stored.ListenAddress;
        stored.AdvertiseAddress = AdvertiseAddress ?? stored.AdvertiseAddress;
        stored.ActorPort = ActorPort ?? stored.ActorPort;
    }
}
