namespace Weir.Node.Operate.Configuration;

/// <summary>Finds a host's configuration file in a folder that has the files of many hosts.</summary>
internal static class HostFile
{
    private const string Extension = ".alloy";
    private const string Otherwise = "default" + Extension;

    /// <param name="host">The name of this host. If it has a domain, the short name is tried too.</param>
    /// <returns>The path of <c>HOST.alloy</c> if that exists, and otherwise that of <c>default.alloy</c>, which may be
    /// missing.</returns>
    public static string In(string folder, string host)
    {
        foreach (var name in new[] { host, host.Split('.')[0] })
        {
            var file = Path.Combine(folder, name + Extension);
            if (File.Exists(file)) return file;
        }

        return Path.Combine(folder, Otherwise);
    }
}
