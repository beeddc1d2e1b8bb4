using System.Globalization;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>The names of users, from <c>/etc/passwd</c>.</summary>
/// <param name="path">The file; read again when it has changed.</param>
internal sealed class UserNames(string path = "/etc/passwd")
{
    private readonly Dictionary<long, string> _names = [];
    private DateTime _readAt;

    /// <returns>Null for a user without a name.</returns>
    public string? Find(long user) => _names.GetValueOrDefault(user);

    /// <summary>Reads the file again if it has changed. Call it once before a series of lookups.</summary>
    public void Refresh()
    {
        var changed = File.GetLastWriteTimeUtc(path); // the year 1601 when there is no file
        if (changed == _readAt) return;
        _readAt = changed;
        _names.Clear();
        try
        {
            foreach (var line in File.ReadLines(path))
            {
                // name:password:uid:…
                var fields = line.Split(':', 4);
                if (fields.Length > 3 && long.TryParse(fields[2], CultureInfo.InvariantCulture, out var user))
                    _names.TryAdd(user, fields[0]);
            }
        }
        catch (IOException)
        {
            // The file is missing, as in a minimal container, so users are shown by their numbers.
        }
        catch (UnauthorizedAccessException)
        {
            // The file is unreadable, so users are shown by their numbers.
        }
    }
}
