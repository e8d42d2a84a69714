import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The replicated state, for libraries that leave it to their user. */
final class Elements {
    private final Server server;
    private Set<String> elements = new LinkedHashSet<>();

    Elements(Server server) {
        this.server = server;
    }

    synchronized void apply(String command) {
        String[] words = command.split(" ");
        if (words[0].equals("add")) {
            elements.add(words[1]);
        } else if (words[0].equals("remove")) {
            elements.remove(words[1]);
        } else {
            server.readApplied(words[1], elements);
        }
    }

    synchronized List<String> list() {
        return List.copyOf(elements);
    }

    /** The file appears whole or not at all. */
    synchronized void save(Path file) throws IOException {
        Path partial = Server.DATA.resolve("partial-snapshot");
        Files.deleteIfExists(partial);
        Files.writeString(partial, String.join("\n", elements), StandardOpenOption.CREATE, StandardOpenOption.SYNC);
        Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    }

    synchronized void load(Path file) throws IOException {
        elements = new LinkedHashSet<>(Files.readAllLines(file));
    }
}
