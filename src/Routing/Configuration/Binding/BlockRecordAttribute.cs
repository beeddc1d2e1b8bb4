using System.Reflection;

namespace Weir.Routing.Configuration.Binding;

/// <summary>Names a record of its assembly that stands for a block. The build writes these.</summary>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
internal sealed class BlockRecordAttribute(Type record) : Attribute
{
    public Type Record => record;

    /// <summary>Types that may stand for a block: all of an assembly that names none.</summary>
    public static Type[] FindIn(Assembly assembly) =>
        assembly.GetCustomAttributes<BlockRecordAttribute>().Select(one => one.Record).Distinct().ToArray()
            is { Length: > 0 } named ? named : assembly.GetTypes();
}
