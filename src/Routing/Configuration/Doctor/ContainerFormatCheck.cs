namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds stages that unwrap container log files, but follow a source whose lines are not wrapped.</summary>
internal sealed class ContainerFormatCheck : IConfigurationCheck
{
    private const string Source = "loki.source.docker";

    private static readonly string[] Stages = ["stage.docker", "stage.cri"];

    private static string ChangedBy(string stage) => stage == "stage.docker"
        ? "are themselves JSON with \"log\", \"stream\" or \"time\""
        : "themselves begin with a time, a stream and flags";

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var process in configuration.Named("loki.process"))
        {
            var sources = process.Sources();
            if (sources.Count == 0 || process.IsMentioned || sources.Any(source => source.Name != Source)) continue;
            foreach (var stage in process.Body.All.Where(body => Stages.Contains(body.Name)))
            {
                findings.Add("container-format", stage.Header,
                    $"{Source} already unwraps container logs: {stage.Name} only changes lines that "
                    + ChangedBy(stage.Name),
                    "remove it, unless the applications write such lines; it is for container log files read "
                    + "with loki.source.file");
            }
        }
    }
}
