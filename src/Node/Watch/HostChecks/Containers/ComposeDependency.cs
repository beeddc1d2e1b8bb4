namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>One entry of <c>depends_on</c>, which Compose writes into a label of each container.</summary>
/// <param name="Service">The name of a service in the same project.</param>
internal readonly record struct ComposeDependency(string Service, string Condition)
{
    public bool AwaitsHealth => Condition == "service_healthy";

    public bool AwaitsSuccess => Condition == "service_completed_successfully";

    /// <returns>Entries such as <c>db:service_healthy:false</c>.</returns>
    public static string[] ReadLabel(IDictionary<string, string>? labels)
    {
        string? label = null;
        labels?.TryGetValue("com.docker.compose.depends_on", out label);
        return label?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];
    }

    public static ComposeDependency Parse(string entry)
    {
        var parts = entry.Split(':');
        return new ComposeDependency(parts[0], parts.ElementAtOrDefault(1) ?? "");
    }
}
