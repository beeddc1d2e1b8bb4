namespace Weir.EndToEnd.Tests.Connections;

/// <summary>One nginx server, and the settings of a client for it. <see cref="CompanyNetwork"/> replaces the words in
/// capitals.</summary>
/// <param name="Delivers">Whether Weir's request reaches the server and is accepted.</param>
internal sealed record ConnectionRow(string Name, bool Delivers)
{
    /// <summary>The certificates that the server sends; "" for plain HTTP.</summary>
    public string Chain { get; init; } = "leaf+issuing";

    /// <summary>The certificates of <c>ca_file</c>; "" for the system's.</summary>
    public string Trusted { get; init; } = "root";

    public string ClientChain { get; init; } = "";

    public string ServerName { get; init; } = "";

    /// <summary>The server's only cipher, with TLS 1.2; "" for the usual ones.</summary>
    public string Cipher { get; init; } = "";

    public bool SkipsVerification { get; init; }

    /// <summary>Further settings of the client, as YAML.</summary>
    public string Client { get; init; } = "";

    /// <summary>Further directives of the server.</summary>
    public string Server { get; init; } = "";

    /// <summary>Why Go's client has the opposite result; null if it has the same.</summary>
    public string? Difference { get; init; }

    /// <summary>The last release accepted the row, as a client or a listener. The changelog names the step.</summary>
    public bool IsNewlyRefused { get; init; }

    public bool DeliversWithGo => Difference is null ? Delivers : !Delivers;
}
