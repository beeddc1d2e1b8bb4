using System.Security.Cryptography;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>The bearer token of the admin endpoint. It comes from a file, which is read again at a reload, or from the
/// environment.</summary>
public sealed class AdminToken
{
    /// <summary>The environment variable with the token, which both nodes and CLI commands read.</summary>
    public const string Variable = WeirVariables.Token;

    /// <summary>The minimum length of a token. A random token of this length would take too long to guess.</summary>
    public const int LengthMin = 16;

    private readonly string? _file;
    private volatile byte[]? _hash;

    private AdminToken(string? file, string? text)
    {
        _file = file;
        _hash = text is null ? null : RequestCredentials.HashOf(text);
        // The process needs a token of its own to push to its own store.
        Own = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
    }

    /// <summary>Whether an operator has set a token.</summary>
    public bool IsSet => _hash is not null;

    /// <summary>A second, random token, for this process and its <see cref="LocalTokenFile"/>.</summary>
    public string Own { get; }

    /// <param name="file">The token file; null if none was given.</param>
    /// <param name="environment">The value of the environment variable; null or "" if it is not set.</param>
    /// <exception cref="IOException">The file cannot be read, or holds no token.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read the file.</exception>
    public static AdminToken Read(string? file, string? environment)
    {
        if (file is not null) return new AdminToken(file, ReadFile(file));
        return new AdminToken(null, string.IsNullOrEmpty(environment) ? null : Checked(environment.Trim(), Variable));
    }

    /// <summary>Returns an instance without an operator's token, which suffices for a listener on loopback.</summary>
    public static AdminToken None() => new(null, null);

    /// <summary>Reads the file again.</summary>
    /// <exception cref="IOException">The file cannot be read, or holds no token. The former token stays
    /// valid.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read the file. The former token stays
    /// valid.</exception>
    public void Reload()
    {
        if (_file is not null) _hash = RequestCredentials.HashOf(ReadFile(_file));
    }

    /// <summary>Whether a request carries one of the tokens. The comparison takes constant time.</summary>
    public bool IsCarriedBy(HttpRequest request)
    {
        if (RequestCredentials.TokenOf(request) is not { } hash) return false;
        var isOwn = CryptographicOperations.FixedTimeEquals(hash, RequestCredentials.HashOf(Own));
        return (_hash is { } wanted && CryptographicOperations.FixedTimeEquals(hash, wanted)) | isOwn;
    }

    private static string ReadFile(string file) => Checked(File.ReadAllText(file).Trim(), file);

    private static string Checked(string token, string place)
    {
        if (token.Length < LengthMin)
            throw new IOException(
                $"{place}: a token must have at least {LengthMin} characters: `openssl rand -hex 32` generates one");
        foreach (var letter in token)
        {
            if (letter is <= ' ' or > '~')
                throw new IOException($"{place}: a token must be one word of ASCII letters, digits and punctuation");
        }

        return token;
    }
}
