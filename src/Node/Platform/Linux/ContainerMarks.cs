namespace Weir.Node.Platform.Linux;

/// <summary>The files that Docker and Podman put into a container.</summary>
internal static class ContainerMarks
{
    /// <summary>A container that has booted systemd counts as a host.</summary>
    public static bool ArePresent { get; } = (File.Exists("/.dockerenv") || File.Exists("/run/.containerenv"))
        && !Directory.Exists("/run/systemd/system");
}
