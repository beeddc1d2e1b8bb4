using System.Net.Http.Headers;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Keeps line breaks out of headers. A value from <c>local.file</c> often ends in one, and the runtime would
/// send it, so that the server would treat the remaining headers as the body.</summary>
internal static class HeaderValues
{
    /// <returns>The value without line breaks at its ends.</returns>
    /// <exception cref="CredentialException">The value has a line break in the middle.</exception>
    public static string Trim(string name, string value)
    {
        var trimmed = value.Trim('\r', '\n');
        return HasLineBreak(trimmed)
            ? throw new CredentialException($"the value of the header {name} must be a single line")
            : trimmed;
    }

    /// <summary>Removes leading and trailing line breaks from all header values of a request.</summary>
    /// <exception cref="CredentialException">A value has a line break in the middle.</exception>
    public static void Trim(HttpHeaders headers)
    {
        foreach (var (name, values) in headers.NonValidated.Where(header => header.Value.Any(HasLineBreak)).ToList())
        {
            var trimmed = values.Select(value => Trim(name, value)).ToList();
            headers.Remove(name);
            headers.TryAddWithoutValidation(name, trimmed);
        }
    }

    private static bool HasLineBreak(string value) => value.AsSpan().ContainsAny('\r', '\n');
}
