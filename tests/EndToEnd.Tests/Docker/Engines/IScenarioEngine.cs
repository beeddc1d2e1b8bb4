namespace Weir.EndToEnd.Tests.Docker.Engines;

/// <param name="FileBytes">The option max-size; 0 for none. The engine keeps all files.</param>
public sealed record ContainerOptions(bool IsTerminal = false, bool RemovesItself = false, int FileBytes = 0)
{
    public bool Compresses { get; init; }
}

/// <summary>An engine with one container at a time, which writes what a scenario tells it to.</summary>
public interface IScenarioEngine
{
    string Host { get; }

    Task RunAsync(ContainerOptions options);

    /// <summary>Returns when the container has written the text.</summary>
    Task WriteAsync(string text);

    /// <summary>Returns when the container has stopped.</summary>
    Task ExitAsync();

    Task StartAgainAsync();

    /// <summary>Removes all containers, running or not.</summary>
    Task RemoveAsync();

    Task TruncateAsync();

    /// <summary>Appends zero bytes to the log of the stopped container.</summary>
    Task DamageAsync();
}
