namespace Weir.Routing.Configuration.Promtail;

/// <summary>Determines which source a scrape config reads. Promtail checks the kinds of sources in order, and uses only
/// the first that is configured.</summary>
internal static class JobSources
{
    // In Promtail's order. All discoveries of files count as one kind.
    private static readonly string[][] Kinds =
    [
        ["static_configs", .. DiscoveryFields.OfFiles.Select(known => known.Field)],
        ["journal"], ["syslog"], ["gcplog"], ["loki_push_api"], ["windows_events"], ["kafka"], ["azure_event_hubs"],
        ["gelf"], ["cloudflare"], ["docker_sd_configs"], ["heroku_drain"],
    ];

    /// <returns>A list of discoveries that is given and empty, which Promtail accepts; null if there is none.</returns>
    public static YamlEntry? FindEmptyList(Section job) => job.Map.Entries.FirstOrDefault(entry =>
        entry.Value is YamlList { Items.Count: 0 }
        && (Kinds[0].Contains(entry.Key.Text) || entry.Key.Text == "docker_sd_configs"));

    /// <returns>The job without the sources that Promtail ignores. Each of them gets a warning.</returns>
    public static Section WithoutUnread(Section job)
    {
        var given = job.Map.Entries.Where(entry => entry.Value is not (YamlScalar { IsNull: true } or YamlList
            { Items.Count: 0 }) && Array.Exists(Kinds, kind => kind.Contains(entry.Key.Text))).ToList();
        var read = Array.Find(Kinds, kind => given.Exists(entry => kind.Contains(entry.Key.Text)));
        var unread = given.FindAll(entry => !read!.Contains(entry.Key.Text));
        if (unread.Count == 0) return job;
        var first = given.Find(entry => read!.Contains(entry.Key.Text))!.Key.Text;
        foreach (var entry in unread)
            job.Diagnostics.Warning(entry.Key.Place,
                $"{entry.Key.Text} is ignored, as in Promtail, because this scrape config also has {first}",
                "move it to a separate scrape config", Section.LeftOut);
        return job.Without(unread);
    }
}
