using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>Expands <c>rule_files</c> and <c>tenant_rules</c> into paths.</summary>
internal static class RuleFileFinder
{
    /// <returns>Each file once, with the tenant of its folder or "". A file that is named directly may be missing.
    /// </returns>
    public static List<(string Path, string Tenant)> Find(AlertingOptions options, List<Fault> faults)
    {
        var files = new List<(string Path, string Tenant)>();
        if (options.TenantRules.Length > 0) files.AddRange(FindTenantFiles(options.TenantRules, faults));
        foreach (var pattern in options.RuleFiles)
            files.AddRange(FindFiles(pattern, faults).Select(path => (path, "")));
        return [.. files.DistinctBy(file => Path.Exists(file.Path) ? Path.GetFullPath(file.Path) : file.Path)];
    }

    /// <summary>Lists every file in the tenants' folders, whatever its extension, as Loki does.</summary>
    private static List<(string, string)> FindTenantFiles(string folder, List<Fault> faults)
    {
        var files = Walk($"{folder}/*/*", faults).FindAll(path => !IsHidden(folder, path));
        // Report a missing folder as an invalid rule, not as a note, because a wrong path turns off all the tenants'
        // rules.
        if (!Directory.Exists(folder)) faults.Add(Reject(folder, "the folder of tenant_rules does not exist"));
        else if (files.Count == 0) faults.Add(AlertFaults.NoRuleFiles.Create($"{folder}/*/*"));
        return files.ConvertAll(path => (path, Path.GetFileName(Path.GetDirectoryName(path)!)));
    }

    private static List<string> FindFiles(string pattern, List<Fault> faults)
    {
        var isGlob = pattern.AsSpan().ContainsAny("*?[{");
        if (!isGlob && !Directory.Exists(pattern)) return [pattern];
        var files = isGlob ? Walk(pattern, faults)
            : Walk($"{pattern}/**/*.{{yaml,yml}}", faults).FindAll(path => !IsHidden(pattern, path));
        if (files.Count == 0) faults.Add(AlertFaults.NoRuleFiles.Create(pattern));
        return files;
    }

    private static List<string> Walk(string pattern, List<Fault> faults)
    {
        try
        {
            var (files, walk) = GlobWalker.Find(GlobPattern.Parse(pattern));
            faults.AddRange(walk.Unreadable.Select(folder => Reject(folder.Key, folder.Value.Cause)));
            return [.. files];
        }
        catch (GlobException invalid)
        {
            faults.Add(Reject(pattern, invalid.Message));
            return [];
        }
    }

    /// <summary>Whether a path is hidden or an editor's backup. A mounted ConfigMap has a second copy of each file in
    /// <c>..data</c>.</summary>
    private static bool IsHidden(string folder, string path) =>
        path.EndsWith('~') || Path.GetRelativePath(folder, path).Split('/').Any(name => name.StartsWith('.'));

    private static Fault Reject(string subject, string error) =>
        AlertFaults.RuleInvalid.Create(subject).With("error", error);
}
