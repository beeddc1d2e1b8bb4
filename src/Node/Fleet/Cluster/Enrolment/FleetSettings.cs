using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>The fleet settings from the command line and the environment. A null property is not set.</summary>
internal sealed record FleetSettings
{
    /// <summary>The token with which the node joins if it is not a member yet. See also
    /// <see cref="TokenWatcher"/>.</summary>
    public Secret? Token { get; init; }

    /// <summary>The file that contains the join token. It may be created after the node has started.</summary>
    public string? TokenFile { get; init; }

    public string NodeName { get; init; } = HostName.Short;

    public string? ListenAddress { get; init; }

    public string? AdvertiseAddress { get; init; }

    public int? ActorPort { get; init; }

    /// <summary>The PostgreSQL database to use instead of the writer's own SQLite file.</summary>
    public Secret? Database { get; init; }

    /// <summary>The HTTP proxy through which a host reaches the writers.</summary>
    public ConfiguredProxy? Proxy { get; init; }

    /// <summary>If true, a host ignores its stored membership unless it is given a token.</summary>
    public bool IsStandaloneWithoutToken { get; init; }

    public bool HasToken => Token is not null || TokenFile is not null;

    /// <summary>Returns the token. The token file is read on each call, because an expired token is replaced
    /// there.</summary>
    /// <exception cref="EnrolmentException">The token is missing or invalid.</exception>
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

    /// <summary>Returns the token, or null if there is none. A member's token file may have been removed after the
    /// enrolment.</summary>
    /// <exception cref="IOException">The token is unreadable or invalid.</exception>
    public TokenContent? ReadTokenIfPresent() => Token is not null || File.Exists(TokenFile) ? ReadToken() : null;

    /// <summary>Stores a writer's addresses in its membership, so that a plain <c>weir run</c> starts it with them
    /// again.</summary>
    public void ApplyTo(StoredMembership stored)
    {
        stored.ListenAddress = ListenAddress ?? stored.ListenAddress;
        stored.AdvertiseAddress = AdvertiseAddress ?? stored.AdvertiseAddress;
        stored.ActorPort = ActorPort ?? stored.ActorPort;
    }
}
