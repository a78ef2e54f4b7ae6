// SPDX-License-Identifier: GPL-3.0-or-later
// Copyright (c) 2026, kaiwudb.kubernetes contributors

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;

/** Reads a command with Flyway's settings from each line, and answers with a line. Both are JSON. */
public class Driver {
    public static void main(String[] arguments) throws Exception {
        var json = new ObjectMapper();
        var answers = System.out;
        System.setOut(System.err); // Flyway logs there
        for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
            var settings = json.readValue(lines.nextLine(), new TypeReference<Map<String, String>>() {});
            var command = settings.remove("command");
            List<String> pending = List.of();
            var error = "";
            try {
                var flyway = Flyway.configure().configuration(settings).load();
                switch (command) {
                    case "migrate" -> flyway.migrate();
                    case "repair" -> flyway.repair();
                    default -> pending = Arrays.stream(flyway.info().pending()).map(file -> file.getScript()).toList();
                }
            } catch (FlywayException failure) {
                error = failure.getMessage();
            }
            answers.println(json.writeValueAsString(Map.of("pending", pending, "error", error)));
        }
    }
}
