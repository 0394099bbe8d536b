import io.delta.storage.HDFSLogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.Iterator;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** Commits with a hard link. On a local disk, Spark's default looks and then renames, so it can overwrite the commit of another process. */
public class LinkingLogStore extends HDFSLogStore {
  public LinkingLogStore(Configuration conf) {
    super(conf);
  }

  @Override
  public void write(Path path, Iterator<String> actions, Boolean overwrite, Configuration conf) throws IOException {
    if (overwrite) {
      super.write(path, actions, true, conf);
      return;
    }
    Iterable<String> lines = () -> actions;
    var draft = Files.write(Paths.get(createTempPath(path).toUri().getPath()), lines);
    try {
      Files.createLink(Paths.get(path.toUri().getPath()), draft);
    } finally {
      Files.delete(draft);
    }
  }
}
