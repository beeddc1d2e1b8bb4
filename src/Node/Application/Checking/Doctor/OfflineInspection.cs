using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Checking.Doctor;

/// <summary>Stands in for another machine, which is assumed to have every file and socket.</summary>
internal sealed class OfflineInspection(IHostInspection local) : IHostInspection
{
    public string? SocketProblem(string path) => null;

    public string? JournalProblem(string folder) => null;

    /// <summary>Checks this process's environment, so that a warning tells the user which variables are unset and
    /// therefore not checked.</summary>
    public bool HasVariable(string name) => local.HasVariable(name);

    public bool HasCollector(string name) => local.HasCollector(name);

    public bool HasFolder(string path) => true;

    public int? CountFiles(string glob) => local.CountFiles(glob) is null ? null : 1;
}
