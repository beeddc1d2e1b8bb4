using System.Text;
using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>Copies the configuration of a service that Weir has taken over, and the files that it names, to a folder of
/// <c>weir.service</c>.</summary>
/// <remarks>Files in the folders of the Promtail or Alloy package are copied, because a purge of the package deletes
/// them. So are files in the configuration's folder, unless that is a shared one such as <c>/etc</c>. Other files stay
/// where they are if <c>weir.service</c> can read them, so that renewed certificates and generated targets keep
/// arriving.</remarks>
internal sealed class ConfigurationCopy
{
    private const int FilesMax = 10_000;

    private static readonly string[] PackageFolders =
        ["/etc/promtail", "/etc/alloy", "/var/lib/promtail", "/var/lib/alloy", "/run/credentials"];

    private readonly TakenProcess _old;
    private readonly string _folder;
    private readonly string? _configuration;
    private readonly string _configurationFolder;
    private readonly List<string> _texts;
    private readonly Dictionary<NamedPath, List<string>> _named;
    private readonly SortedDictionary<string, byte[]> _contents = new(StringComparer.Ordinal);

    /// <param name="folder">The folder that receives the copies.</param>
    public ConfigurationCopy(TakenProcess old, NodeSnapshot node, string folder)
    {
        _old = old;
        _folder = folder;
        var settings = old.Settings;
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings.Configuration!));
        _configuration = settings.Server is null && settings.HostFolder is null ? path : null;
        _configurationFolder = Directory.Exists(path) ? path : Path.GetDirectoryName(path)!;
        _texts = [.. old.Configuration.Files.Select(file => file.Text)];

        // Also search the text, flags and variables for paths, because the admin API does not list all referenced
        // files.
        var variables = ServiceDefinition.SelectVariables(old.Command, _texts);
        List<string> start = [.. old.Command.Translated, .. variables.Values];
        var mentioned = _texts.SelectMany(PathMap.ListAbsolute).Where(IsInPackage)
            .Concat(start.SelectMany(PathMap.ListAbsolute)).Where(old.HasFile);
        List<NamedPath> named = [.. node.Named, .. mentioned.Select(text => new NamedPath(text))];
        if (settings.HostFolder is not null) named.Add(new NamedPath(settings.HostFolder, IsUpdated: true));
        _texts.AddRange(start);
        _named = named.DistinctBy(name => name.Text)
            .Where(name => name.Text != old.Configuration.PositionsFile && name.Text != _configuration)
            .Where(name => !node.Followed.Contains(name.Text) && !node.Logs.Contains(name.Text))
            .ToDictionary(name => name, ListFiles);
    }

    /// <summary>The files that the configuration, the flags and the variables refer to, such as certificates and
    /// passwords. Log files and Promtail's positions file are not included.</summary>
    public IEnumerable<string> NamedFiles => _named.Values.SelectMany(files => files);

    /// <summary>The original paths of the copied files.</summary>
    public IReadOnlyCollection<string> Copied => _contents.Keys;

    public PathMap Paths { get; } = new();

    /// <summary>Null if the configuration comes from a server, or from <c>--config.host-dir</c>.</summary>
    public string? NewConfiguration => _configuration is null ? null : GetNewPath(_configuration);

    /// <summary>The texts of the configuration and its modules.</summary>
    public IEnumerable<string> Sources =>
        _contents.Where(file => IsSource(file.Key)).Select(file => Encoding.UTF8.GetString(file.Value));

    /// <summary>Decides which files to copy, and reads them. The old process must be running.</summary>
    /// <param name="unreadable">The paths that <c>weir.service</c> cannot read.</param>
    /// <returns>The files that stay in place, but that <c>weir.service</c> cannot read.</returns>
    public async Task<List<string>> ReadAsync(IReadOnlySet<string> unreadable)
    {
        foreach (var file in _configuration is null ? [] : _old.Configuration.Files)
        {
            var path = Path.GetFullPath(file.Name);
            _contents[path] = await _old.ReadAsync(path) ?? throw new IOException($"the service cannot read {path}");
        }

        List<string> denied = [];
        foreach (var (name, files) in _named.Where(pair => pair.Value.Count > 0))
        {
            var path = Path.GetFullPath(name.Text);
            if (NeedsCopy(name, path, isReadable: !files.Exists(unreadable.Contains)))
            {
                await AddAsync(name, path, files);
                continue;
            }

            denied.AddRange(files.Where(unreadable.Contains));
            Paths.Add(name.Text, LeavePackage(path));
        }

        return denied;
    }

    public async Task WriteAsync(HostChanges changes)
    {
        if (Path.Exists(_folder)) throw new IOException($"{_folder} already exists: move it away");
        changes.AddUndo(() => HostChanges.RunAsync("rm", "-rf", _folder));
        Directory.CreateDirectory(_folder, WholeFile.Private | UnixFileMode.UserExecute);
        foreach (var (original, content) in _contents)
        {
            var path = GetNewPath(original);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            var rewritten = IsSource(original) && System.Text.Unicode.Utf8.IsValid(content)
                ? Encoding.UTF8.GetBytes(Paths.Apply(Encoding.UTF8.GetString(content))) : content;
            WholeFile.ReplaceBytes(path, rewritten, WholeFile.Private);
        }

        await HostChanges.RunAsync("chown", "-R", "root:weir", _folder);
        await HostChanges.RunAsync("chmod", "-R", "u=rwX,g=rX,o=", _folder);
    }

    public string GetNewPath(string path) => PathMap.IsWithin(path, _configurationFolder)
        ? _folder + path[_configurationFolder.Length..] : $"{_folder}/files{path}";

    /// <summary>Lists the paths that are wrong after the configuration was copied, because the configuration computes
    /// them, for example from a variable.</summary>
    /// <param name="node">The node as it runs in <c>weir.service</c>.</param>
    /// <returns>The old paths of copied files that the node still uses, and the log paths that now point into the
    /// folder of the copies.</returns>
    public List<string> ListMisplaced(NodeSnapshot node) =>
    [
        .. node.Named.Where(name => _named.GetValueOrDefault(name, []).Exists(_contents.ContainsKey))
            .Select(name => name.Text),
        .. node.Logs.Where(log => PathMap.IsWithin(log, _folder)),
    ];

    private bool NeedsCopy(NamedPath name, string path, bool isReadable)
    {
        if (IsInPackage(LeavePackage(path))) return true;
        // Do not copy a file that is renewed in place: certbot changes a symbolic link, and secret agents write to
        // /run.
        var isRenewed = new FileInfo(path).LinkTarget is not null
            || PathMap.IsWithin(path, "/run") || PathMap.IsWithin(path, "/var/run");
        return !isReadable && !name.IsUpdated && !isRenewed;
    }

    private async Task AddAsync(NamedPath name, string path, List<string> files)
    {
        foreach (var file in files)
        {
            var content = await _old.ReadAsync(file);
            if (content is not null) _contents[file] = content;
        }

        if (!files.Exists(_contents.ContainsKey)) return;
        Paths.Add(name.Text, GetNewPath(path));
        if (_texts.Exists(text => PathMap.Mentions(text, name.Text))) return;

        // The configuration composes the path, as in ${CREDENTIALS_DIRECTORY}/password, so map its folder too.
        var folder = Path.GetDirectoryName(path)!;
        if (folder != "/") Paths.Add(folder, GetNewPath(folder));
    }

    private List<string> ListFiles(NamedPath name)
    {
        var path = Path.GetFullPath(name.Text);
        var pattern = Directory.Exists(path) ? Path.Join(path, "**", "*") : path;
        try
        {
            var found = _old.HasFile(path) ? [path] : GlobWalker.Find(GlobPattern.Parse(pattern)).Files.ToList();
            if (found.Count > FilesMax) throw new IOException($"{path} has more than {FilesMax} files: remove some");
            return [.. found.Where(_old.HasFile).Select(LeavePackageIfNamed)];
        }
        catch (GlobException)
        {
            return []; // an invalid glob matches no file
        }

        string LeavePackageIfNamed(string file) => file == path ? LeavePackage(file) : file;
    }

    /// <returns>The target of a link that leads out of the package's folders; otherwise the path.</returns>
    private string LeavePackage(string path)
    {
        var link = IsInPackage(path) ? new FileInfo(path).LinkTarget : null;
        var target = link is null ? path : Path.GetFullPath(link, Path.GetDirectoryName(path)!);
        return IsInPackage(target) ? path : target;
    }

    private bool IsInPackage(string path)
    {
        var isShared = _configurationFolder.LastIndexOf('/') == 0 || _configurationFolder == "/usr/local/etc";
        return Array.Exists(PackageFolders, folder => PathMap.IsWithin(path, folder))
            || (!isShared && PathMap.IsWithin(path, _configurationFolder));
    }

    private bool IsSource(string path) => path == _configuration || Path.GetExtension(path) is ".alloy" or ".river";
}
