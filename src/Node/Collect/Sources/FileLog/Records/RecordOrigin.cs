using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>The arguments that say which attributes all records of a file have.</summary>
internal sealed record FileAttributeOptions
{
    /// <summary>Attributes of each record.</summary>
    [Argument("attributes")]
    public IReadOnlyDictionary<string, string> Attributes { get; init; } = new Dictionary<string, string>();

    /// <summary>Resource attributes of each record.</summary>
    [Argument("resource")]
    public IReadOnlyDictionary<string, string> Resource { get; init; } = new Dictionary<string, string>();

    /// <summary>Adds <c>log.file.name</c>.</summary>
    [Argument("include_file_name")]
    public bool HasName { get; init; } = true;

    /// <summary>Adds <c>log.file.path</c>.</summary>
    [Argument("include_file_path")]
    public bool HasPath { get; init; }

    /// <summary>Adds <c>log.file.name_resolved</c>, the file name after resolving symbolic links.</summary>
    [Argument("include_file_name_resolved")]
    public bool HasRealName { get; init; }

    /// <summary>Adds <c>log.file.path_resolved</c>.</summary>
    [Argument("include_file_path_resolved")]
    public bool HasRealPath { get; init; }

    /// <summary>Adds <c>log.file.owner.name</c>: the name in <c>/etc/passwd</c>, or the UID.</summary>
    [Argument("include_file_owner_name")]
    public bool HasOwner { get; init; }

    /// <summary>Adds <c>log.file.owner.group.name</c>: the name in <c>/etc/group</c>, or the GID.</summary>
    [Argument("include_file_owner_group_name")]
    public bool HasGroup { get; init; }

    /// <summary>Adds <c>log.file.permissions</c>, such as <c>644</c>.</summary>
    [Argument("include_file_permissions")]
    public bool HasPermissions { get; init; }
}

/// <summary>The attributes that records get from their file. They are determined once, when its first lines are
/// read.</summary>
internal sealed class RecordOrigin
{
    // Matches the kubelet's log paths, including rotated files.
    private static readonly GoRegex PodPath =
        GoRegex.Compile(@"/([^_/]+)_([^_/]+)_([0-9a-f-]+)/([^/._]+)/(\d+)\.log(?:\.\d{8}-\d{6})?$");

    private static readonly string[] PodKeys =
        ["k8s.namespace.name", "k8s.pod.name", "k8s.pod.uid", "k8s.container.name", "k8s.container.restart_count"];

    public RecordOrigin(string path, FileAttributeOptions options)
    {
        FilePath = path;
        var attributes = Describe(path, options);
        foreach (var (key, value) in options.Attributes) attributes[key] = value;
        OfRecord = new AttributeSet(RecordWriter.AttributesField, attributes);
        var resource = OttlValues.NewMap();
        foreach (var (key, value) in options.Resource) resource[key] = value;
        OfResource = new AttributeSet(RecordWriter.ResourceAttributesField, resource);
        OfPod = FindPod(path, OfResource.Copy());
    }

    public string FilePath { get; }

    /// <summary>The time of the file's last record that had one, in Unix nanoseconds.</summary>
    public long? LastTime { get; set; }

    public AttributeSet OfRecord { get; }

    public AttributeSet OfResource { get; }

    /// <summary>The resource plus the pod and container attributes from the path. Null if the path is not a kubelet log
    /// path.</summary>
    public AttributeSet? OfPod { get; }

    /// <param name="labels">The labels that the file source has given a line.</param>
    public static RecordOrigin Create(LabelSet labels, FileAttributeOptions options) =>
        new(labels.TryGet("filename", out var path) ? path : "", options);

    private static Dictionary<string, object?> Describe(string path, FileAttributeOptions options)
    {
        var attributes = OttlValues.NewMap();
        if (options.HasName) attributes["log.file.name"] = Path.GetFileName(path);
        if (options.HasPath) attributes["log.file.path"] = path;
        if (FileOwnership.Find(path) is not { } file) return attributes;
        if (options.HasRealName) attributes["log.file.name_resolved"] = Path.GetFileName(file.RealPath);
        if (options.HasRealPath) attributes["log.file.path_resolved"] = file.RealPath;
        if (options.HasOwner) attributes["log.file.owner.name"] = NameOf(file.User, "/etc/passwd");
        if (options.HasGroup) attributes["log.file.owner.group.name"] = NameOf(file.Group, "/etc/group");
        if (options.HasPermissions)
            attributes["log.file.permissions"] = Convert.ToString(file.Permissions, 8).PadLeft(3, '0');
        return attributes;
    }

    /// <param name="table"><c>/etc/passwd</c> or <c>/etc/group</c>. Both have the name in the first field, and the id
    /// in the third.</param>
    private static string NameOf(long id, string table)
    {
        var names = new UserNames(table);
        names.Refresh();
        return names.Find(id) ?? OttlText.Of(id);
    }

    private static AttributeSet? FindPod(string path, Dictionary<string, object?> resource)
    {
        var bytes = Encoding.UTF8.GetBytes(path);
        Span<int> bounds = stackalloc int[PodPath.BoundsEach];
        if (!PodPath.TryMatch(bytes, bounds)) return null;
        for (var i = 1; i <= PodKeys.Length; i++)
            resource[PodKeys[i - 1]] = Encoding.UTF8.GetString(bytes.AsSpan(bounds[2 * i]..bounds[2 * i + 1]));
        return new AttributeSet(RecordWriter.ResourceAttributesField, resource);
    }
}
