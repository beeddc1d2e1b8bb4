namespace Weir.Node.Collect.Docker;

/// <summary>The fields of <c>docker info</c> that Weir uses.</summary>
public sealed record EngineInfo(string ServerVersion = "", string DockerRootDir = "");
